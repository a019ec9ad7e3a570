package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.store.CatalogueStore;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A program that was written for the audit API or the SPI of a release still compiles and links. Each release
 * records the classes of these packages, and japicmp compares them with this build's.
 */
final class PublishedApiTest {

    private static final String RECORDED = "api.jar";

    private static final Map<String, Class<?>> MODULE_OF_PACKAGE = Map.of(
            "dev/shelfmark/audit", Catalogue.class,
            "dev/shelfmark/store", CatalogueStore.class,
            "dev/shelfmark/store/admin", CatalogueStore.class,
            "dev/shelfmark/store/cluster", CatalogueStore.class);

    /** The changes that versions.md allows and the changelog describes, as this test prints them. */
    private static final Set<String> ANNOUNCED =
            Set.of("dev.shelfmark.audit.Catalogue.allowingOutdated: METHOD_ADDED_TO_INTERFACE");

    @TempDir
    static Path directory;

    private static Path current = Path.of("");

    @BeforeAll
    static void collectTheClassesOfThisBuild() throws IOException {
        current = directory.resolve(RECORDED);
        for (Map.Entry<String, Class<?>> published : MODULE_OF_PACKAGE.entrySet()) {
            Path module = Path.of(Checkout.classPathOf(published.getValue()));
            if (Files.isDirectory(module)) {
                addPackage(module, published.getKey(), current);
            } else {
                try (FileSystem jar = FileSystems.newFileSystem(module)) {
                    addPackage(jar.getPath("/"), published.getKey(), current);
                }
            }
        }
        Optional<Path> release = Releases.toRecord();
        if (release.isPresent()) {
            Files.copy(current, release.get().resolve(RECORDED));
        }
    }

    private static void addPackage(Path classes, String name, Path jar) throws IOException {
        try (FileSystem target = FileSystems.newFileSystem(jar, Map.of("create", "true"));
                Stream<Path> files = Files.list(classes.resolve(name))) {
            Path folder = Files.createDirectories(target.getPath(name));
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                Files.copy(file, folder.resolve(file.getFileName().toString()));
            }
        }
    }

    @Test
    void thisBuildKeepsTheApiOfEachRelease() throws IOException {
        for (Path release : Releases.recorded(RECORDED)) {
            assertThat(incompatibilities(release, current))
                    .as("see docs/reference/versions.md#what-an-upgrade-keeps")
                    .isSubsetOf(ANNOUNCED);
        }
    }

    @Test
    void aMethodThatHasGoneIsNoticed() throws IOException {
        Path earlier = Files.copy(current, directory.resolve("earlier.jar"));
        assertThat(incompatibilities(earlier, current)).isEmpty();

        Path source = Files.writeString(directory.resolve("Catalogue.java"), """
                package dev.shelfmark.audit;
                public interface Catalogue extends AutoCloseable { void gone(); }""");
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                .isZero();
        try (FileSystem jar = FileSystems.newFileSystem(earlier)) {
            Files.write(
                    jar.getPath("dev/shelfmark/audit/Catalogue.class"),
                    Files.readAllBytes(directory.resolve("Catalogue.class")));
        }

        assertThat(incompatibilities(earlier, current)).contains("dev.shelfmark.audit.Catalogue.gone: METHOD_REMOVED");
    }

    private static Set<String> incompatibilities(Path earlier, Path later) {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setAccessModifier(AccessModifier.PROTECTED);
        // The few types of Kafka in the signatures are not what is compared.
        options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
        List<JApiClass> classes = new JarArchiveComparator(options)
                .compare(new JApiCmpArchive(earlier.toFile(), "earlier"), new JApiCmpArchive(later.toFile(), "later"));
        Set<String> found = new TreeSet<>();
        for (JApiClass type : classes) {
            String name = type.getFullyQualifiedName();
            add(found, name, type);
            add(found, name, type.getSuperclass());
            type.getInterfaces().forEach(each -> add(found, name, each));
            type.getConstructors().forEach(each -> add(found, name + ".new", each));
            type.getMethods().forEach(each -> add(found, name + "." + each.getName(), each));
            type.getFields().forEach(each -> add(found, name + "." + each.getName(), each));
        }
        return found;
    }

    private static void add(Set<String> found, String name, JApiCompatibility element) {
        element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .forEach(change -> found.add(name + ": " + change.getType()));
    }
}
