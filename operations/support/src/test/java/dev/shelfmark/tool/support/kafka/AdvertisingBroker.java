package dev.shelfmark.tool.support.kafka;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** Answers a client's first requests as a broker does, and sends the client on to another address. */
final class AdvertisingBroker implements AutoCloseable {

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ApiVersionsResponseData versions = new ApiVersionsResponseData();
    private final MetadataResponseData metadata = new MetadataResponseData().setClusterId("c");

    AdvertisingBroker(String host, int port) throws IOException {
        for (ApiKeys key : List.of(ApiKeys.API_VERSIONS, ApiKeys.METADATA)) {
            versions.apiKeys().add(ApiVersionsResponse.toApiVersion(key));
        }
        metadata.brokers()
                .add(new MetadataResponseData.MetadataResponseBroker()
                        .setHost(host)
                        .setPort(port));
        new Thread(this::accept).start();
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() {
        try (Socket client = server.accept()) {
            new Thread(this::accept).start();
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            while (true) {
                ByteBuffer response = answer(RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt()))));
                out.writeInt(response.remaining());
                out.write(response.array(), 0, response.remaining());
            }
        } catch (IOException closed) {
            // The client has hung up, or the test is over.
        }
    }

    private ByteBuffer answer(RequestHeader request) {
        ResponseHeader header = request.toResponseHeader();
        Message body = request.apiKey() == ApiKeys.API_VERSIONS ? versions : metadata;
        return RequestUtils.serialize(header.data(), header.headerVersion(), body, request.apiVersion());
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
