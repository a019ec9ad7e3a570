package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** How the store reports DynamoDB's errors and lost responses. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
@Tag("dynamodb")
final class DynamoDbFailuresTest {

    private static final CommitResult COMMITTED = new CommitResult.Committed();
    private static final CommitResult CONFLICT = new CommitResult.VersionConflict();

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private final List<String> retries = new ArrayList<>();
    private final PartitionCommit first =
            Commits.commit(0, 1, Map.of(), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_STARTED, 1));
    private ScriptedAnswers answers;
    private CatalogueStore store;
    private PartitionKey key;

    @BeforeAll
    void createTable() {
        dynamoDb.administration(Map.of()).migrate();
    }

    @BeforeEach
    void open() {
        answers = new ScriptedAnswers();
        store = store(answers);
        key = Commits.partition();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ProvisionedThroughputExceededException",
                "ThrottlingException",
                "RequestLimitExceeded",
                "TransactionInProgressException"
            })
    void throttlingIsRetried(String code) {
        answers.fail("GetItem", 400, code);

        assertThat(version(store, key)).isZero();

        assertThat(retries).containsExactly("read.summary " + code);
        assertThat(answers.calls("GetItem")).isEqualTo(2);
    }

    /** The plugin repeats a broker's calls itself, and needs the thread for other partitions meanwhile. */
    @Test
    void persistentThrottlingIsUnavailableForABroker() {
        StoreContext any = dynamoDb.context(StoreListener.NONE, Map.of());
        store = dynamoDb.store(
                new StoreContext(
                        any.config(), any.retention(), StoreContext.Role.BROKER, "shelfmark-broker-1", any.listener()),
                answers);
        for (int i = 0; i < 8; i++) {
            answers.cancel("ThrottlingError", "None", "None");
        }

        assertThatThrownBy(() -> store.commit(key, first))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContainingAll("busy (ThrottlingError for the commit to ", ") after 8 attempts");
    }

    /** The timeout needs a thread of its own, because an interrupt does not end a read from a socket. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aCommandsOwnLimitEndsAWaitBeforeTheConfiguredTimeouts() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            StoreAdministration administration = dynamoDb.administration(Map.of(
                    DynamoDbStoreConfig.ENDPOINT, "http://localhost:" + silent.getLocalPort(),
                    DynamoDbStoreConfig.REQUEST_TIMEOUT, "300000",
                    DynamoDbStoreConfig.CALL_TIMEOUT, "300000"));
            administration.limitRequests(() -> Optional.of(Duration.ofSeconds(1)));

            assertThatThrownBy(() -> administration.cluster("any"))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("give a longer --deadline");
        }
    }

    @Test
    void aCommandRepeatsAThrottledCallUntilItsTimeLimit() {
        store = dynamoDb.store(
                dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.MAX_ATTEMPTS, "2")), answers);
        for (int i = 0; i < 4; i++) {
            answers.fail("GetItem", 400, "ThrottlingException");
        }

        assertThat(version(store, key)).isZero();
        assertThat(answers.calls("GetItem")).isEqualTo(5);
    }

    @Test
    void anErrorThatDynamoDbSentIsNotBlamedOnTheNetwork() {
        store = dynamoDb.store(
                dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.MAX_ATTEMPTS, "1")), answers);
        answers.fail("GetItem", 500, "InternalServerError");

        assertThatThrownBy(() -> version(store, key))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining(": failed (InternalServerError for the ")
                .hasMessageEndingWith(") after 1 attempt");
    }

    /** AWS counts an item's copies in local indexes towards its 400 KB, and a finished segment has the most. */
    @Test
    void aSegmentTooLargeToFinishIsRefusedBeforeItsUpload() {
        assertThatThrownBy(() -> store.commit(key, withMetadata(SegmentState.COPY_SEGMENT_STARTED, 82_000)))
                .isInstanceOf(StoreException.Unsupported.class)
                .hasMessageContainingAll("82000 bytes of custom metadata", "400 KB");
        assertThat(answers.calls("TransactWriteItems")).isZero();

        assertThat(store.commit(key, withMetadata(SegmentState.COPY_SEGMENT_FINISHED, 80_000)))
                .isEqualTo(COMMITTED);
        assertThat(store.commit(Commits.partition(), withMetadata(SegmentState.DELETE_SEGMENT_STARTED, 120_000)))
                .as("what is there can be deleted")
                .isEqualTo(COMMITTED);
    }

    private static PartitionCommit withMetadata(SegmentState state, int bytes) {
        SegmentRecord segment = Commits.segment(1, 0, state, 1).toBuilder()
                .txnIndexEmpty(false)
                .customMetadata(CustomMetadata.of(new byte[bytes]))
                .build();
        return Commits.commit(0, 1, Map.of(), segment);
    }

    @Test
    void aTransactionConflictIsRetried() {
        answers.cancel("None", "TransactionConflict", "None");

        assertThat(store.commit(key, first)).isEqualTo(COMMITTED);
        assertThat(retries).containsExactly("commit TransactionConflict");
    }

    @Test
    void aCommitWhoseResponseIsLostIsAppliedOnce() {
        answers.fail("TransactWriteItems", 500, "InternalServerError");

        assertThat(store.commit(key, first)).isEqualTo(COMMITTED);

        assertThat(answers.calls("TransactWriteItems")).isEqualTo(2);
        assertThat(version(store, key)).isEqualTo(1);
    }

    @Test
    void persistentServerErrorsGiveAnUnknownOutcome() {
        for (int i = 0; i < 8; i++) {
            answers.fail("TransactWriteItems", 500, "InternalServerError");
        }

        assertThatThrownBy(() -> store.commit(key, first))
                .isInstanceOf(StoreException.OutcomeUnknown.class)
                .hasMessageContaining("after 8 attempts; the outcome is unknown");
        assertThat(version(store, key)).as("it was applied").isEqualTo(1);
    }

    /** DynamoDB returns this error for a duplicate request, which a proxy may have sent. */
    @Test
    void aTransactionThatStaysInProgressHasAnUnknownOutcome() {
        for (int i = 0; i < 8; i++) {
            answers.fail("TransactWriteItems", 400, "TransactionInProgressException");
        }

        assertThatThrownBy(() -> store.commit(key, first)).isInstanceOf(StoreException.OutcomeUnknown.class);
        assertThat(version(store, key)).as("it was applied").isEqualTo(1);
    }

    /** A table of another account is named by its ARN. */
    @Test
    void aResponseMayNameTheTableByItsArn() {
        store = dynamoDb.store(StoreListener.NONE, new TableByArn(dynamoDb.table()));
        assertThat(store.commit(key, first)).isEqualTo(COMMITTED);
        List<SegmentRecord> found = new ArrayList<>();

        store.read(key, new Selection.ById(Set.of(first.segments().get(0).segmentId())), found::add);

        assertThat(found).isEqualTo(first.segments());
    }

    @Test
    void accessDeniedAfterAnUnknownOutcomeStaysUnknown() {
        answers.fail("TransactWriteItems", 500, "InternalServerError");
        answers.fail("TransactWriteItems", 400, "AccessDeniedException");

        assertThatThrownBy(() -> store.commit(key, first)).isInstanceOf(StoreException.OutcomeUnknown.class);
    }

    /** If the server ignores the token, the retry's condition fails because the first attempt was applied. */
    @Test
    void aRetryRecognisesItsFirstAttemptWithoutTheToken() {
        store = store(answers, new TokenDropper());
        answers.fail("TransactWriteItems", 500, "InternalServerError");

        assertThat(store.commit(key, first)).isEqualTo(COMMITTED);
        assertThat(version(store, key)).isEqualTo(1);
    }

    @Test
    void anotherCommitAfterAnUnknownOutcomeLeavesItUnknown() {
        store = store(answers, new TokenDropper());
        CatalogueStore other = dynamoDb.store(StoreListener.NONE);
        answers.fail("TransactWriteItems", 500, "InternalServerError");
        answers.before(() -> answers.before(() -> other.commit(key, Commits.commit(1, 1, Map.of()))));

        assertThatThrownBy(() -> store.commit(key, first)).isInstanceOf(StoreException.OutcomeUnknown.class);
    }

    @Test
    void aConflictAfterAnUnappliedAttemptIsAConflict() {
        assertThat(store.commit(key, first)).isEqualTo(COMMITTED);
        answers.cancel("TransactionConflict", "None", "None");

        assertThat(store.commit(key, first)).isEqualTo(CONFLICT);
    }

    @ParameterizedTest
    @CsvSource({
        "400, AccessDeniedException",
        "400, ExpiredTokenException",
        "400, UnrecognizedClientException",
        "400, MissingAuthenticationTokenException",
        "403, SomethingElse"
    })
    void authorizationErrorsAreAccessDenied(int status, String code) {
        answers.fail("GetItem", status, code);

        assertThatThrownBy(() -> version(store, key))
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContaining(code)
                .hasMessageNotContaining(DynamoDbFixture.SECRET);
    }

    @Test
    void clockSkewIsCorrectedOrReported() {
        answers.fail("GetItem", 400, "RequestTimeTooSkewed");
        assertThat(version(store, key)).isZero();

        for (int i = 0; i < 8; i++) {
            answers.fail("GetItem", 400, "RequestTimeTooSkewed");
        }
        assertThatThrownBy(() -> version(store, key))
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContaining("clock");
    }

    @Test
    void anExpiredSignatureIsRenewedWithTheServersClock() {
        answers.fail("GetItem", 400, "InvalidSignatureException");
        assertThatThrownBy(() -> version(store, key)).hasMessageContaining("check the credentials");

        answers.setClockAhead(Duration.ofMinutes(20));

        assertThat(version(store, key)).isZero();
        assertThat(retries).containsExactly("read.summary InvalidSignatureException");
    }

    @Test
    void unprocessedKeysAreRetried() {
        store.commit(key, first);
        String open = "{\"Responses\":{},\"UnprocessedKeys\":{\"" + dynamoDb.table()
                + "\":{\"ConsistentRead\":true,\"Keys\":["
                + "{\"pk\":{\"S\":\"" + ItemKeys.partition(key) + "\"},\"sk\":{\"S\":\""
                + ItemKeys.segment(first.segments().get(0).segmentId()) + "\"}}]}}}";
        answers.answer("BatchGetItem", open);

        List<Object> found = new ArrayList<>();
        store.read(
                key, new Selection.ById(java.util.Set.of(first.segments().get(0).segmentId())), found::add);

        assertThat(found).isEqualTo(first.segments());
        assertThat(answers.calls("BatchGetItem")).isEqualTo(2);
    }

    @Test
    void anInterruptedCallIsUnavailableAndKeepsTheFlag() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> version(store, key)).isInstanceOf(StoreException.Unavailable.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void aClosedStoreIsUnavailable() {
        store.close();
        store.close();

        assertThatThrownBy(() -> version(store, key))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("closed");
    }

    @Test
    void aRefusedConnectionIsUnavailableEvenForACommit() {
        store = dynamoDb.store(dynamoDb.context(
                StoreListener.NONE,
                Map.of(DynamoDbStoreConfig.ENDPOINT, "http://127.0.0.1:1", DynamoDbStoreConfig.MAX_ATTEMPTS, "2")));

        assertThatThrownBy(() -> store.commit(key, first))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContainingAll("not reached", "127.0.0.1:1");
    }

    /** As when AWS_ENDPOINT_URL is set for an object storage, which then gets DynamoDB's requests too. */
    @Test
    void anUnknownAnswerNamesTheAddressThatSentIt() throws IOException {
        HttpServer other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        other.createContext("/", request -> {
            request.sendResponseHeaders(400, -1);
            request.close();
        });
        other.start();
        String address = "http://127.0.0.1:" + other.getAddress().getPort();
        System.setProperty("aws.endpointUrl", address);
        try {
            store = dynamoDb.store(dynamoDb.context(
                    StoreListener.NONE,
                    Map.of(DynamoDbStoreConfig.ENDPOINT, "", DynamoDbStoreConfig.MAX_ATTEMPTS, "1")));

            assertThatThrownBy(store::verify)
                    .hasMessageContainingAll("Http400", address)
                    .hasMessageEndingWith(") after 1 attempt");
        } finally {
            System.clearProperty("aws.endpointUrl");
            other.stop(0);
        }
    }

    @Test
    void onlyAKnownRefusalGetsAdvice() {
        answers.fail("GetItem", 400, "AccessDeniedException");
        assertThatThrownBy(() -> version(store, key)).hasMessageContainingAll("scripted", "IAM policy");

        answers.fail("GetItem", 403, "BlockedByProxy");
        assertThatThrownBy(() -> version(store, key))
                .hasMessageMatching(".*: refused \\(BlockedByProxy for the [^;]*\\)");
    }

    @Test
    void anUnresolvableAccountEndpointIsNamed() {
        String host = "111122223333.ddb.eu-west-1.invalid";
        store = dynamoDb.store(dynamoDb.context(
                StoreListener.NONE,
                Map.of(DynamoDbStoreConfig.ENDPOINT, "https://" + host, DynamoDbStoreConfig.MAX_ATTEMPTS, "1")));
        assertThatThrownBy(store::verify).hasMessageContainingAll(host, "AWS_ACCOUNT_ID_ENDPOINT_MODE=disabled");
    }

    @Test
    void anOversizedItemIsUnsupported() {
        PartitionSummary summary = first.summary();
        PartitionCommit huge = new PartitionCommit(
                0,
                new PartitionSummary(1, "x".repeat(500_000), 0, 0, summary.deletion(), new java.util.TreeMap<>()),
                List.of(),
                List.of());

        assertThatThrownBy(() -> store.commit(key, huge)).isInstanceOf(StoreException.Unsupported.class);
        assertThat(version(store, key)).isZero();
        assertThatThrownBy(() -> store.cluster("c".repeat(1025))).isInstanceOf(StoreException.Unsupported.class);
    }

    @Test
    void anUnknownStateIsCorrupt() {
        store.commit(key, first);
        DynamoDbClient client = dynamoDb.client();
        client.updateItem(request -> request.tableName(dynamoDb.table())
                .key(ItemKeys.of(
                        ItemKeys.partition(key),
                        ItemKeys.segment(first.segments().get(0).segmentId())))
                .updateExpression("SET #state = :state")
                .expressionAttributeNames(Map.of("#state", "state"))
                .expressionAttributeValues(Map.of(":state", AttributeValue.fromS("COPY_SEGMENT_PAUSED"))));

        assertThatThrownBy(() -> store.read(key, new Selection.All(), unused -> {}))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("COPY_SEGMENT_PAUSED");
    }

    private CatalogueStore store(ExecutionInterceptor... interceptors) {
        retries.clear();
        return dynamoDb.store(
                new StoreListener() {
                    @Override
                    public void requested(String operation, long rows, long nanos) {}

                    @Override
                    public void retried(String operation, String reason) {
                        retries.add(operation + " " + reason);
                    }
                },
                interceptors);
    }

    private static long version(CatalogueStore store, PartitionKey key) {
        return store.read(key, new Selection.ChangedSince(Long.MAX_VALUE - 1), unused -> {})
                .version();
    }

    /** A proxy may send such a response. */
    @ParameterizedTest
    @ValueSource(strings = {"<html>sign in</html>", "", "null", "[]"})
    void aResponseThatIsNotFromDynamoDbIsAFailure(String body) {
        store = dynamoDb.store(
                dynamoDb.context(StoreListener.NONE, Map.of(DynamoDbStoreConfig.MAX_ATTEMPTS, "1")), answers);
        store.commit(key, Commits.commit(0, 0, Map.of()));

        answers.answer("GetItem", body);
        assertThatThrownBy(() -> store.read(key, new Selection.ChangedSince(0), unused -> {}))
                .as("get")
                .isInstanceOf(StoreException.Unavailable.class);
        answers.answer("Query", body);
        assertThatThrownBy(() -> store.read(key, new Selection.All(), unused -> {}))
                .as("query")
                .isInstanceOf(StoreException.Unavailable.class);
        answers.answer("TransactWriteItems", body);
        assertThatThrownBy(() -> store.commit(key, Commits.commit(1, 0, Map.of())))
                .as("transaction")
                .isInstanceOf(StoreException.OutcomeUnknown.class);
    }

    /** The SDK times out a request by interrupting its thread, then clears the flag. Other interrupts must survive. */
    @ParameterizedTest
    @ValueSource(ints = {1_000, 60_000})
    void anInterruptDuringARequestIsKept(int requestTimeout) throws Exception {
        assertThat(interrupted(requestTimeout, store -> store.read(key, new Selection.SummaryOnly(), unused -> {})))
                .isInstanceOf(StoreException.Unavailable.class);
        assertThat(interrupted(requestTimeout, store -> store.commit(key, Commits.commit(0, 0, Map.of()))))
                .isInstanceOf(StoreException.OutcomeUnknown.class);
    }

    /**
     * The failure of a call to a server that never answers, on a thread that is interrupted once its request has arrived.
     * Its flag must be set afterwards.
     */
    private @Nullable Throwable interrupted(int requestTimeout, Consumer<CatalogueStore> call) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            CatalogueStore waiting = dynamoDb.store(dynamoDb.context(
                    StoreListener.NONE,
                    Map.of(
                            DynamoDbStoreConfig.ENDPOINT,
                            "http://127.0.0.1:" + silent.getLocalPort(),
                            DynamoDbStoreConfig.REQUEST_TIMEOUT,
                            Integer.toString(requestTimeout),
                            DynamoDbStoreConfig.CALL_TIMEOUT,
                            "3000")));
            AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
            AtomicBoolean flag = new AtomicBoolean();
            Thread thread = new Thread(() -> {
                thrown.set(catchThrowable(() -> call.accept(waiting)));
                flag.set(Thread.currentThread().isInterrupted());
            });
            thread.start();
            try (Socket request = silent.accept()) {
                assertThat(request.getInputStream().read()).isPositive();
                thread.interrupt();
                thread.join(20_000);
            }
            assertThat(thread.isAlive()).isFalse();
            assertThat(flag).as("interrupt flag").isTrue();
            return thrown.get();
        }
    }

    @Test
    void theClockOffsetComesFromTheResponsesDateHeader() {
        store = store(new ExecutionInterceptor() {
            @Override
            public SdkHttpResponse modifyHttpResponse(Context.ModifyHttpResponse context, ExecutionAttributes unused) {
                String date = DateTimeFormatter.RFC_1123_DATE_TIME.format(
                        Instant.now().plusSeconds(3600).atOffset(ZoneOffset.UTC));
                return context.httpResponse().toBuilder()
                        .putHeader("Date", date)
                        .build();
            }
        });

        assertThat(store.cluster("any")).isEmpty();

        assertThat(List.of(store.clockOffset(), store.administration().clockOffset()))
                .allSatisfy(offset -> assertThat(offset).isBetween(Duration.ofMinutes(55), Duration.ofMinutes(65)));
    }
}
