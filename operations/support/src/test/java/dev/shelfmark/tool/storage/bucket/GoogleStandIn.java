package dev.shelfmark.tool.storage.bucket;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The three requests of Google Cloud Storage's JSON API that the command sends, for one bucket named {@code tiered}. It
 * was written from Google's reference, so it shows that the client's library works, and not that Google agrees.
 */
final class GoogleStandIn implements AutoCloseable {

    private static final Pattern PATH = Pattern.compile("(?:/download)?/storage/v1/b/tiered/o(?:/([^/]+))?");
    private static final int PAGE = 3;

    /** The time of every upload. Each listing also reports a later change, as after a move to another storage class. */
    final Instant created = Instant.now().truncatedTo(ChronoUnit.SECONDS).minusSeconds(1);

    final NavigableMap<String, String> objects = new ConcurrentSkipListMap<>();
    final AtomicBoolean throttleNext = new AtomicBoolean();

    private final HttpServer server;

    GoogleStandIn() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", this::handle);
        server.start();
    }

    URI endpoint() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    private void handle(HttpExchange request) throws IOException {
        Matcher path = PATH.matcher(request.getRequestURI().getRawPath());
        if (throttleNext.getAndSet(false)) {
            answer(request, 429, "");
        } else if (!path.matches()) {
            answer(request, 404, "");
        } else if (path.group(1) == null) {
            answer(request, 200, list(query(request)));
        } else {
            String key = URI.create("/" + path.group(1)).getPath().substring(1);
            String content = objects.get(key);
            if (content == null) {
                answer(request, 404, "");
            } else if (request.getRequestMethod().equals("DELETE")) {
                objects.remove(key);
                answer(request, 204, "");
            } else {
                answer(request, 200, "media".equals(query(request).get("alt")) ? content : "{}");
            }
        }
    }

    /** Leaves out empty lists, as Google does. */
    private String list(Map<String, String> query) {
        String prefix = query.getOrDefault("prefix", "");
        ObjectNode page = Json.MAPPER.createObjectNode();
        List<String> keys = objects.tailMap(query.getOrDefault("pageToken", "")).keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .toList();
        if (query.containsKey("delimiter")) {
            keys.stream()
                    .map(key -> key.substring(0, key.indexOf('/', prefix.length()) + 1))
                    .filter(folder -> !folder.isEmpty())
                    .distinct()
                    .forEach(folder -> page.withArrayProperty("prefixes").add(folder));
            return page.toString();
        }
        keys.stream()
                .limit(PAGE)
                .forEach(key -> page.withArrayProperty("items")
                        .addObject()
                        .put("name", key)
                        .put(
                                "size",
                                Integer.toString(objects.getOrDefault(key, "").length()))
                        .put("timeCreated", created.toString())
                        .put("updated", Instant.now().toString()));
        if (keys.size() > PAGE) {
            page.put("nextPageToken", keys.get(PAGE));
        }
        return page.toString();
    }

    private static Map<String, String> query(HttpExchange request) {
        return Stream.of(request.getRequestURI().getRawQuery().split("&"))
                .map(parameter -> parameter.split("=", 2))
                .filter(parts -> parts.length == 2)
                .collect(Collectors.toMap(
                        parts -> parts[0], parts -> URLDecoder.decode(parts[1], StandardCharsets.UTF_8)));
    }

    private static void answer(HttpExchange request, int status, String body) throws IOException {
        try (request) {
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            request.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
            request.getResponseBody().write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
