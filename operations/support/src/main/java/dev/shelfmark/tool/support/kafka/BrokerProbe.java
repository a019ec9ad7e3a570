package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.errors.Causes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of opening a TCP connection to a broker. Kafka's clients retry until they time out, and then do not say
 * which address failed, so we probe the addresses ourselves for the error message.
 *
 * @param failure null if the address accepts connections
 */
record BrokerProbe(String host, int port, @Nullable IOException failure) {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerProbe.class);
    private static final int CONNECT_MS = 500;
    private static final int ANSWER_MS = 2_000;

    /** How many advertised addresses are probed. The limit keeps the wait and the message short in a large cluster. */
    private static final int MOST_ADVERTISED = 3;

    /** Connects to each well-formed address in a list such as {@code kafka-1:9092,kafka-2:9092}. */
    static List<BrokerProbe> ofEach(String addresses) {
        return Arrays.stream(addresses.split(","))
                .map(String::strip)
                .filter(address -> Utils.getHost(address) != null && Utils.getPort(address) != null)
                .map(address -> of(Utils.getHost(address), Utils.getPort(address)))
                .toList();
    }

    private static BrokerProbe of(String host, int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), CONNECT_MS);
            return new BrokerProbe(host, port, null);
        } catch (IOException e) {
            return new BrokerProbe(host, port, e);
        }
    }

    boolean isOpen() {
        return failure == null;
    }

    boolean isRefused() {
        return failure instanceof ConnectException;
    }

    String address() {
        return Utils.formatAddress(host, port);
    }

    /**
     * Sends a request without TLS, and returns the first four bytes of the response, if there is one. A broker's
     * response begins with its size. Kafka's client allocates that many bytes, so it may run out of memory if anything
     * else responds: a TLS alert reads as 352 MB, and "HTTP" as 1.2 GB.
     */
    OptionalInt beginningOfPlaintextAnswer() {
        ByteBuffer request = new ApiVersionsRequest.Builder()
                .build((short) 0)
                .serializeWithHeader(new RequestHeader(ApiKeys.API_VERSIONS, (short) 0, "shelfmark-probe", 0));
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), CONNECT_MS);
            socket.setSoTimeout(ANSWER_MS);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(Integer.BYTES + request.remaining())
                            .putInt(request.remaining())
                            .put(request)
                            .array());
            return OptionalInt.of(new DataInputStream(socket.getInputStream()).readInt());
        } catch (IOException e) {
            LOG.debug("{} does not answer in plain text", address(), e);
            return OptionalInt.empty();
        }
    }

    /**
     * Asks this broker for the addresses that the cluster advertises, and probes the first few. Returns an empty list
     * if the broker does not answer. We cannot use the admin client, because it would send even this request to an
     * advertised address.
     */
    List<BrokerProbe> advertisedBrokers(KafkaConnection connection) {
        try (DirectRequests direct = new DirectRequests(connection)) {
            return direct.send(
                            new Node(-1, host, port),
                            new MetadataRequest.Builder(List.of(), false),
                            Duration.ofMillis(ANSWER_MS))
                    .map(response -> ((MetadataResponse) response)
                            .brokers().stream()
                                    .limit(MOST_ADVERTISED)
                                    .map(node -> of(node.host(), node.port()))
                                    .toList())
                    .orElse(List.of());
        }
    }

    /** Returns the address, and why it cannot be reached. */
    @Override
    public String toString() {
        return address() + (failure == null ? "" : " (" + Causes.describeRoot(failure) + ")");
    }
}
