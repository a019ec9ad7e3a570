package dev.shelfmark.compat.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.MissingPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What an operator has of a release.
 *
 * @param manifests the directory into which the archive for Kubernetes is unpacked
 */
record Release(Path manifests) {

    static final Path FILES = Checkout.root().resolve("target/release");

    static Release unpack(Path directory) throws IOException {
        if (!Files.exists(FILES.resolve("SHA512SUMS"))) {
            throw new MissingPrerequisite(FILES + " holds no release; run bin/release first");
        }
        Path manifests = Files.createDirectory(directory.resolve("manifests"));
        shell(FILES, "tar xzf shelfmark-kubernetes-*.tar.gz --strip-components=1 -C " + manifests);
        return new Release(manifests);
    }

    JsonNode manifest(String file) throws IOException {
        return new YAMLMapper().readTree(manifests.resolve(file).toFile());
    }

    /** Runs a script that must succeed, and returns its output. */
    static String shell(Path directory, String script) throws IOException {
        Path log = Files.createTempFile("shelfmark-", ".out");
        try {
            ChildProcess.run(log, List.of("bash", "-exc", "cd " + directory + "\n" + script));
            return Files.readString(log).replaceAll("(?m)^\\++ .*\\n", "");
        } finally {
            Files.delete(log);
        }
    }
}
