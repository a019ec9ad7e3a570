package dev.shelfmark.architecture;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.storage.bucket.ObjectStorage;
import dev.shelfmark.tool.support.kafka.Leaders;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The rules about dependencies that Maven's modules cannot enforce. If a rule fails, move the
 * class to a package that both sides may use.
 */
final class ArchitectureTest {

    /** The released classes, without the test kit, the benchmark and the tests. */
    private static final JavaClasses PRODUCT = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.shelfmark")
            .that(resideOutsideOfPackages(
                    "dev.shelfmark.compat..",
                    "dev.shelfmark.servers..",
                    "dev.shelfmark.bench..",
                    "dev.shelfmark.soak..",
                    "dev.shelfmark.quickstart.."));

    private static final String[] STORE_SPI = {
        "dev.shelfmark.store", "dev.shelfmark.store.cluster", "dev.shelfmark.store.admin"
    };
    private static final String TOOL = "dev.shelfmark.tool..";
    private static final String AUDIT_API = "dev.shelfmark.audit";
    private static final String AUDIT_MODULE = AUDIT_API + "..";

    /**
     * The SPI is one interface in three packages: a store's methods use their values, and those use its keys. The audit API
     * opens its own implementation.
     */
    private static final Map<String, String> TAKEN_TOGETHER = Map.of(
            "dev.shelfmark.store.admin", "dev.shelfmark.store",
            "dev.shelfmark.store.cluster", "dev.shelfmark.store",
            "dev.shelfmark.audit.internal", AUDIT_API);

    /** Every other method of these interfaces counts as a write, also one that is added later. */
    private static final Map<Class<?>, Set<String>> READING_METHODS = Map.of(
            CatalogueStore.class,
            Set.of(
                    "verify",
                    "cluster",
                    "read",
                    "maxSegmentsPerCommit",
                    "coordination",
                    "serverChanges",
                    "clockOffset",
                    "address",
                    "connectionWarning",
                    "listing",
                    "administration",
                    "close"),
            StoreAdministration.class,
            Set.of(
                    "schema",
                    "privileges",
                    "clusters",
                    "cluster",
                    "heartbeats",
                    "clockOffset",
                    "coordination",
                    "importPositions",
                    "positions",
                    "whyNothingIsPurged",
                    "pendingUpgrade",
                    "isReadOnly",
                    "close"),
            ObjectStorage.class,
            Set.of("list", "open", "folders", "close"));

    @Test
    void allModulesAreImported() {
        assertThat(PRODUCT.stream().map(JavaClass::getPackageName))
                .contains(
                        "dev.shelfmark",
                        "dev.shelfmark.plugin",
                        "dev.shelfmark.catalogue",
                        AUDIT_API,
                        "dev.shelfmark.store",
                        "dev.shelfmark.jdbc",
                        "dev.shelfmark.dynamodb",
                        "dev.shelfmark.tool");
    }

    /** Kafka may move or remove any other class, as it has done with most of {@code common.utils}. */
    @Test
    void insideABrokerOnlyKafkasPublicClassesAreUsed() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        TOOL, AUDIT_MODULE, "dev.shelfmark.plugin.broker", "dev.shelfmark.plugin.bridge")
                .should()
                .dependOnClassesThat(
                        DescribedPredicate.describe("are internal to Kafka", ArchitectureTest::isKafkaInternal))
                .check(PRODUCT);
    }

    private static boolean isKafkaInternal(JavaClass type) {
        JavaClass outermost = type.getBaseComponentType();
        if (outermost.getEnclosingClass().isPresent()) {
            return isKafkaInternal(outermost.getEnclosingClass().get());
        }
        return outermost.getPackageName().matches("(org[.]apache[.])?kafka([.].*)?")
                && !outermost.isAnnotatedWith("org.apache.kafka.common.annotation.InterfaceAudience$Public");
    }

    @Test
    void onlyOnePackageTellsKafkasThreadsApart() {
        noClasses()
                .that()
                .resideOutsideOfPackages(TOOL, "dev.shelfmark.plugin.broker")
                .should()
                .callMethod(Thread.class, "getName")
                .orShould()
                .callMethod(BrokerThread.class, "named", String.class)
                .check(PRODUCT);
    }

    @Test
    void packagesHaveNoCycles() {
        slices().assignedFrom(new PackageOf()).should().beFreeOfCycles().check(PRODUCT);
    }

    private static final class PackageOf implements SliceAssignment {

        @Override
        public String getDescription() {
            return "packages";
        }

        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            String name = type.getPackageName();
            return SliceIdentifier.of(TAKEN_TOGETHER.getOrDefault(name, name));
        }
    }

    @Test
    void theStoreInterfaceIsIndependent() {
        classes()
                .that()
                .resideInAnyPackage(STORE_SPI)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.shelfmark.store",
                        "dev.shelfmark.store.cluster",
                        "dev.shelfmark.store.admin",
                        "java..",
                        "org.apache.kafka.common.config..",
                        "org.jspecify..",
                        "org.slf4j..")
                .check(PRODUCT);
    }

    @Test
    void theCatalogueDependsOnlyOnTheStoreInterface() {
        noClasses()
                .that()
                .resideInAPackage("dev.shelfmark.catalogue..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("dev.shelfmark..")
                        .and(resideOutsideOfPackages(
                                "dev.shelfmark.catalogue..",
                                "dev.shelfmark.store",
                                "dev.shelfmark.store.cluster",
                                "dev.shelfmark.errors",
                                "dev.shelfmark.retry")))
                .check(PRODUCT);
    }

    @Test
    void theAuditApiHasOnlyItsOwnTypesAndTheJdksInItsSignatures() {
        Stream<JavaType> exposed = PRODUCT.stream()
                .filter(type -> type.getPackageName().equals(AUDIT_API)
                        && type.getModifiers().contains(PUBLIC))
                .flatMap(type -> type.getCodeUnits().stream())
                .filter(method -> method.getModifiers().contains(PUBLIC))
                .flatMap(method ->
                        Stream.concat(Stream.of(method.getReturnType()), method.getParameterTypes().stream()));

        assertThat(exposed.flatMap(type -> type.getAllInvolvedRawTypes().stream())
                        .filter(type -> !type.isPrimitive()))
                .isNotEmpty()
                .allMatch(type -> type.getPackageName().equals(AUDIT_API)
                        || type.getPackageName().startsWith("java."));
    }

    @Test
    void noPluginDirectoryContainsAnObjectStorageClient() {
        for (String store : List.of("jdbc", "dynamodb")) {
            assertThat(Checkout.built(store + "-store", "shelfmark-" + store + "-"))
                    .isDirectoryContaining("glob:**/shelfmark-*.jar")
                    .isDirectoryNotContaining("glob:**/{azure,google,s3}-*.jar");
        }
    }

    /** Settings are Kafka's ConfigDef everywhere; its other classes are for the plugin and the tool. */
    @Test
    void theCatalogueAndTheStoresUseKafkaOnlyForSettings() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        "dev.shelfmark.catalogue..",
                        "dev.shelfmark.store..",
                        "dev.shelfmark.errors..",
                        "dev.shelfmark.retry..",
                        "dev.shelfmark.text..",
                        "dev.shelfmark.threads..",
                        "dev.shelfmark.jdbc..",
                        "dev.shelfmark.dynamodb..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("org.apache.kafka..")
                        .and(resideOutsideOfPackages("org.apache.kafka.common.config..")))
                .check(PRODUCT);
    }

    @Test
    void onlyStoresUseTheirDrivers() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.shelfmark.jdbc..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..", "org.flywaydb..", "com.zaxxer..")
                .check(PRODUCT);
        noClasses()
                .that()
                // The tool lists a bucket to find objects that no record names, and chooses its own login.
                .resideOutsideOfPackages(
                        "dev.shelfmark.dynamodb..",
                        "dev.shelfmark.tool.storage.bucket..",
                        "dev.shelfmark.tool.support.aws")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("software.amazon..")
                .check(PRODUCT);
    }

    @Test
    void noSubpackageUsesItsRootPackage() {
        for (String root : List.of("dev.shelfmark.jdbc", "dev.shelfmark.dynamodb")) {
            noClasses()
                    .that()
                    .resideInAPackage(root + ".*..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(root)
                    .check(PRODUCT);
        }
    }

    @Test
    void thePackagesOfTheChecksUseOnlyThoseBelowThem() {
        requireLayers("support", "storage", "check");
    }

    /** The table says which other commands' packages a command may use, besides those that all commands share. */
    @ParameterizedTest
    @CsvSource({
        "explain, check",
        "inspect, ''",
        "dump, ''",
        "report, check",
        "monitor, check",
        "repair, check",
        "clean, check",
        "replicas, ''",
        "backup, restore.files",
        "restore, backup",
        "setup, check migrate.shared migrate.strimzi",
        "migrate, check setup",
        "checkbroker, migrate.brokerfile migrate.run migrate.shared",
        "rollback, check migrate",
        "assess, check report migrate"
    })
    void aCommandUsesOnlyTheCommandsThatItBuildsOn(String command, String others) {
        requireOnly(command, Stream.concat(Stream.of("support", "storage"), Stream.of(others.split(" "))));
    }

    @Test
    void theStepsOfAMigrationUseOnlyThoseBeforeThem() {
        List<String> steps =
                List.of("shared", "strimzi", "importer", "run", "brokerfile", "comparison", "preflight", "switchover");
        for (int step = 0; step < steps.size(); step++) {
            requireOnly(
                    "migrate." + steps.get(step),
                    Stream.concat(
                            Stream.of("support", "storage", "check"),
                            steps.stream().limit(step).map(name -> "migrate." + name)));
        }
    }

    @Test
    void checkAndAuditWriteNothingNotEvenThroughOtherClasses() {
        Set<JavaCodeUnit> writers = writersAndTheirCallers();

        assertThat(writers)
                .extracting(method -> method.getOwner().getSimpleName() + "." + method.getName())
                .contains("RepairExecutor.apply", "Cleanup.delete", "ClusterRecords.move");
        assertThat(writers)
                .filteredOn(method -> resideInAnyPackage(
                                "dev.shelfmark.tool.check..",
                                "dev.shelfmark.tool.checkbroker..",
                                "dev.shelfmark.tool.monitor..",
                                "dev.shelfmark.tool.explain..",
                                "dev.shelfmark.tool.inspect..",
                                "dev.shelfmark.tool.dump..",
                                "dev.shelfmark.tool.report..",
                                "dev.shelfmark.tool.support.listing..",
                                AUDIT_MODULE)
                        .test(method.getOwner()))
                .isEmpty();
    }

    /** Returns the methods that change the store or the bucket, and those of the tool and the audit API from which a call leads there. */
    private static Set<JavaCodeUnit> writersAndTheirCallers() {
        Deque<JavaCodeUnit> pending = new ArrayDeque<>();
        READING_METHODS.forEach((type, reading) -> PRODUCT.get(type).getMethods().stream()
                .filter(method -> !reading.contains(method.getName()))
                .forEach(pending::add));
        Set<JavaCodeUnit> writers = new HashSet<>();
        while (!pending.isEmpty()) {
            JavaCodeUnit writer = pending.pop();
            if (writers.add(writer)) {
                writer.getAccessesToSelf().stream()
                        .filter(access -> resideInAnyPackage(TOOL, AUDIT_MODULE).test(access.getOriginOwner()))
                        .forEach(access -> pending.add(access.getOrigin()));
            }
        }
        return writers;
    }

    @Test
    void theToolsSharedPackagesUseOnlyThoseBelowThem() {
        requireLayers(
                "support.failure",
                "support.aws",
                "support.console",
                "support.kafka",
                "support.groups",
                "support.log",
                "support.cluster",
                "support.cli",
                "support.listing",
                "storage.reader",
                "storage.bucket");
    }

    /** A command that knows only some of a log's epochs takes abandoned segments for live ones. */
    @Test
    void onlyTheModelOfALogInterpretsItsEpochs() {
        noClasses()
                .that()
                .resideOutsideOfPackages("dev.shelfmark.tool.support.kafka", "dev.shelfmark.tool.support.log")
                .should()
                .callMethodWhere(target(name("epochEnds")).and(target(owner(assignableTo(Leaders.class)))))
                .check(PRODUCT);
    }

    @Test
    void noCommandListsOffsetsPastTheModel() {
        noClasses()
                .that()
                .resideInAPackage(TOOL)
                .should()
                .callMethodWhere(target(name("listOffsets")).and(target(owner(assignableTo(Admin.class)))))
                .check(PRODUCT);
    }

    private static void requireLayers(String... fromTheBottom) {
        for (int layer = 0; layer < fromTheBottom.length; layer++) {
            requireOnly(fromTheBottom[layer], Stream.of(fromTheBottom).limit(layer));
        }
    }

    /** Requires that a package of the tool uses only itself and the given packages of the tool. */
    private static void requireOnly(String name, Stream<String> others) {
        String[] allowed = Stream.concat(Stream.of(name), others)
                .filter(other -> !other.isEmpty())
                .map(other -> "dev.shelfmark.tool." + other + "..")
                .toArray(String[]::new);
        noClasses()
                .that()
                .resideInAPackage(allowed[0])
                .should()
                .dependOnClassesThat(resideInAnyPackage(TOOL).and(resideOutsideOfPackages(allowed)))
                .check(PRODUCT);
    }
}
