package dev.shelfmark.tool.support.kafka;

/**
 * What messages and the help say about Kafka's ACLs. With {@code allow.everyone.if.no.acl.found=true}, the first ACL on
 * a resource shuts out everybody else, and brokers do not reveal that setting. Only {@link BrokerErrors} therefore
 * advises a grant, on a topic that the brokers have refused, and all other texts refer to the guide.
 */
public final class Acls {
    /** A sentence without its full stop. */
    public static final String ADVICE =
            "Read docs/guides/acls.md before you grant an ACL, because a grant can shut out other clients";

    private Acls() {}
}
