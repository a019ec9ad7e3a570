package dev.shelfmark.jdbc.connection;

import org.jspecify.annotations.Nullable;

/**
 * The role and password of a connection.
 *
 * @param user the role; null for {@code jdbc.user}
 * @param password the password or token; null for none, as with a client certificate
 */
public record Login(@Nullable String user, @Nullable String password) {

    /** Omits the password. */
    @Override
    public String toString() {
        return "Login[user=" + user + (password == null ? ", no password]" : ", password=[hidden]]");
    }
}
