package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.jspecify.annotations.Nullable;

/**
 * Answers Kafka's real admin client as broker 1 of a cluster would, and counts the requests. Every log
 * reaches from {@link #START} to {@link #END}.
 */
public final class BrokerStandIn implements AutoCloseable {

    public static final int NO_LEADER = -1;

    /** A broker that accepts connections, but never answers. */
    public static final int FROZEN = 2;

    public static final long START = 150;
    public static final long END = 200;

    /** The leader of each partition, by topic. */
    public final Map<String, List<Integer>> leaders = new ConcurrentHashMap<>();

    /** The logs that differ from the usual one, which has only epoch 0 and does not name it. */
    public final Map<TopicPartition, LogHistory> histories = new ConcurrentHashMap<>();

    /** The error with which the broker answers questions about epochs. */
    public volatile Errors epochError = Errors.NONE;

    /** Another broker of the cluster, with metadata of its own. */
    private volatile @Nullable MetadataResponseBroker other;

    /** The topics and groups that the client may not describe. */
    public final Set<String> hidden = ConcurrentHashMap.newKeySet();

    /** The deleted topics whose logs the broker still has. */
    public final Set<String> deletedLogs = ConcurrentHashMap.newKeySet();

    /** The consumer groups, each with its offset in partition 0 of {@code orders}. */
    public final Map<String, Long> groups = new ConcurrentHashMap<>();

    /** Those of the {@link #groups} that are listed as share groups. */
    public final Set<String> shareGroups = ConcurrentHashMap.newKeySet();

    /** The groups that the list omits, as it does while their coordinator moves. */
    public final Set<String> unlisted = ConcurrentHashMap.newKeySet();

    /** Whether the broker names itself as the groups' coordinator. */
    public volatile boolean coordinates;

    /** The error with which the broker answers a lookup of a topic. */
    public final Map<String, Errors> topicErrors = new ConcurrentHashMap<>();

    public final Multiset<ApiKeys> requests = ConcurrentHashMultiset.create();

    /** Runs after a request has been counted, and before it is answered. */
    public volatile Consumer<ApiKeys> onRequest = request -> {};

    /** Whether the broker holds back the end of its logs, as a new leader does below {@code min.insync.replicas}. */
    public volatile boolean withholdsEnds;

    public volatile String clusterId = "c";

    /** The only setting of every topic. */
    public volatile String cleanupPolicy = "delete";

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final MetadataResponseBroker advertised = new MetadataResponseBroker().setNodeId(1);

    private final Map<ApiKeys, Function<AbstractRequest, ApiMessage>> answers = new ConcurrentHashMap<>(Map.of(
            ApiKeys.API_VERSIONS, request -> versions(),
            ApiKeys.METADATA, request -> metadata((MetadataRequest) request),
            ApiKeys.LIST_OFFSETS, request -> offsets((ListOffsetsRequestData) request.data()),
            ApiKeys.DESCRIBE_CONFIGS, request -> settings((DescribeConfigsRequestData) request.data()),
            ApiKeys.DESCRIBE_ACLS, request -> new DescribeAclsResponseData(),
            ApiKeys.DESCRIBE_CLIENT_QUOTAS, request -> new DescribeClientQuotasResponseData(),
            ApiKeys.LIST_GROUPS, request -> groups(),
            ApiKeys.FIND_COORDINATOR,
                    request -> coordinates
                            ? coordinators((FindCoordinatorRequestData) request.data())
                            : refusal(request, Errors.COORDINATOR_NOT_AVAILABLE),
            ApiKeys.OFFSET_FETCH, request -> committed((OffsetFetchRequestData) request.data())));

    public BrokerStandIn() throws IOException {
        this("127.0.0.1");
    }

    /** Creates a broker that sends its clients on to this host. */
    BrokerStandIn(String host) throws IOException {
        answers.put(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                request -> epochEnds((OffsetForLeaderEpochRequestData) request.data()));
        answers.put(ApiKeys.DESCRIBE_LOG_DIRS, request -> logDirectories());
        advertised.setHost(host).setPort(server.getLocalPort());
        new Thread(this::accept).start();
    }

    /** Adds a fixed answer to another kind of request. Call this before the first client connects. */
    public void support(ApiKeys request, ApiMessage answer) {
        answers.put(request, unused -> answer);
    }

    /** Like {@link #support}, for an answer that depends on the request. */
    public void answerWith(ApiKeys request, Function<AbstractRequest, ApiMessage> answer) {
        answers.put(request, answer);
    }

    /** Lists another stand-in as broker 3. Only requests that go to every broker are meant to reach it. */
    public void listAlso(BrokerStandIn broker) {
        other = broker.advertised.duplicate().setNodeId(3);
        broker.advertised.setNodeId(3);
        broker.other = advertised;
    }

    public String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() {
        try (Socket client = server.accept()) {
            new Thread(this::accept).start();
            client.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            while (true) {
                ByteBuffer response = answer(ByteBuffer.wrap(in.readNBytes(in.readInt())));
                out.writeInt(response.remaining());
                out.write(response.array(), 0, response.remaining());
            }
        } catch (IOException closed) {
            // The client has hung up, or the test is over.
        }
    }

    private ByteBuffer answer(ByteBuffer bytes) {
        RequestHeader asked = RequestHeader.parse(bytes);
        AbstractRequest request =
                AbstractRequest.parseRequest(asked.apiKey(), asked.apiVersion(), new ByteBufferAccessor(bytes)).request;
        requests.add(asked.apiKey());
        onRequest.accept(asked.apiKey());
        ApiMessage body = Objects.requireNonNull(answers.get(asked.apiKey())).apply(request);
        ResponseHeader header = asked.toResponseHeader();
        return RequestUtils.serialize(header.data(), header.headerVersion(), body, asked.apiVersion());
    }

    private static ApiMessage refusal(AbstractRequest request, Errors error) {
        return request.getErrorResponse(error.exception()).data();
    }

    private ApiMessage versions() {
        ApiVersionsResponseData versions = new ApiVersionsResponseData();
        answers.keySet().forEach(key -> versions.apiKeys().add(ApiVersionsResponse.toApiVersion(key)));
        return versions;
    }

    private ApiMessage metadata(MetadataRequest request) {
        MetadataResponseData metadata = new MetadataResponseData().setClusterId(clusterId);
        metadata.brokers().add(advertised.duplicate());
        if (leaders.values().stream().anyMatch(ofTopic -> ofTopic.contains(FROZEN))) {
            metadata.brokers().add(advertised.duplicate().setNodeId(FROZEN).setPort(frozen.getLocalPort()));
        }
        if (other != null) {
            metadata.brokers().add(other.duplicate());
        }
        Collection<String> names = request.isAllTopics() ? leaders.keySet() : request.topics();
        names.stream()
                .filter(name -> !(request.isAllTopics() && hidden.contains(name)))
                .forEach(name -> metadata.topics().add(topic(name)));
        return metadata;
    }

    private MetadataResponseTopic topic(String name) {
        MetadataResponseTopic topic = new MetadataResponseTopic().setName(name);
        List<Integer> ofTopic = leaders.get(name);
        if (hidden.contains(name)) {
            return topic.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        }
        if (ofTopic == null) {
            return topic.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        }
        topic.setErrorCode(topicErrors.getOrDefault(name, Errors.NONE).code());
        for (int leader : ofTopic) {
            topic.partitions()
                    .add(new MetadataResponsePartition()
                            .setPartitionIndex(topic.partitions().size())
                            .setErrorCode((leader == NO_LEADER ? Errors.LEADER_NOT_AVAILABLE : Errors.NONE).code())
                            .setLeaderId(leader)
                            .setReplicaNodes(List.of(leader == NO_LEADER ? 1 : leader)));
        }
        return topic.setTopicId(new Uuid(1, name.hashCode())).setIsInternal(Topic.isInternal(name));
    }

    private ApiMessage offsets(ListOffsetsRequestData request) {
        ListOffsetsResponseData offsets = new ListOffsetsResponseData();
        request.topics()
                .forEach(topic -> offsets.topics()
                        .add(new ListOffsetsTopicResponse()
                                .setName(topic.name())
                                .setPartitions(topic.partitions().stream()
                                        .map(asked -> offset(
                                                        new TopicPartition(topic.name(), asked.partitionIndex()),
                                                        asked.timestamp())
                                                .setPartitionIndex(asked.partitionIndex()))
                                        .toList())));
        return offsets;
    }

    private ListOffsetsPartitionResponse offset(TopicPartition partition, long timestamp) {
        ListOffsetsPartitionResponse answer = new ListOffsetsPartitionResponse();
        LogHistory history = histories.get(partition);
        if (history != null) {
            return timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
                    ? answer.setOffset(history.end())
                            .setLeaderEpoch(history.leadersEpochs().lastKey())
                    : answer.setOffset(history.start())
                            .setLeaderEpoch(
                                    history.isLate()
                                            ? -1
                                            : history.leadersEpochs().firstKey());
        }
        if (timestamp != ListOffsetsRequest.LATEST_TIMESTAMP) {
            return answer.setOffset(START);
        }
        return withholdsEnds
                ? answer.setErrorCode(Errors.OFFSET_NOT_AVAILABLE.code())
                : answer.setOffset(END).setLeaderEpoch(0);
    }

    private ApiMessage epochEnds(OffsetForLeaderEpochRequestData request) {
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        request.topics()
                .forEach(topic -> response.topics()
                        .add(new OffsetForLeaderTopicResult()
                                .setTopic(topic.topic())
                                .setPartitions(topic.partitions().stream()
                                        .map(asked -> epochEnd(
                                                        new TopicPartition(topic.topic(), asked.partition()),
                                                        asked.leaderEpoch())
                                                .setPartition(asked.partition())
                                                .setErrorCode(epochError.code()))
                                        .toList())));
        return response;
    }

    /** A leader names the last epoch that it knows up to the requested one, and the start of the next one. */
    private EpochEndOffset epochEnd(TopicPartition partition, int epoch) {
        LogHistory history = histories.get(partition);
        if (history == null) {
            return new EpochEndOffset().setLeaderEpoch(0).setEndOffset(END);
        }
        Map.Entry<Integer, Long> next = history.leadersEpochs().higherEntry(epoch);
        return new EpochEndOffset()
                .setLeaderEpoch(
                        Objects.requireNonNullElse(history.leadersEpochs().floorKey(epoch), epoch))
                .setEndOffset(next == null ? history.end() : next.getValue());
    }

    /** Kafka names every log, whatever the topic's ACLs say. */
    private ApiMessage logDirectories() {
        var directory = new DescribeLogDirsResult().setLogDir("/data");
        Sets.union(leaders.keySet(), deletedLogs)
                .forEach(name -> directory
                        .topics()
                        .add(new DescribeLogDirsTopic()
                                .setName(name)
                                .setPartitions(List.of(new DescribeLogDirsPartition()))));
        return new DescribeLogDirsResponseData().setResults(List.of(directory));
    }

    private ApiMessage groups() {
        return new ListGroupsResponseData()
                .setGroups(groups.keySet().stream()
                        .filter(id -> !unlisted.contains(id) && !hidden.contains(id))
                        .map(id -> new ListGroupsResponseData.ListedGroup()
                                .setGroupId(id)
                                .setGroupType(shareGroups.contains(id) ? "share" : ""))
                        .toList());
    }

    private ApiMessage coordinators(FindCoordinatorRequestData request) {
        return new FindCoordinatorResponseData()
                .setCoordinators(request.coordinatorKeys().stream()
                        .map(id -> new FindCoordinatorResponseData.Coordinator()
                                .setKey(id)
                                .setErrorCode(
                                        (hidden.contains(id) ? Errors.GROUP_AUTHORIZATION_FAILED : Errors.NONE).code())
                                .setNodeId(1)
                                .setHost(advertised.host())
                                .setPort(advertised.port()))
                        .toList());
    }

    private ApiMessage committed(OffsetFetchRequestData request) {
        OffsetFetchResponseData answer = new OffsetFetchResponseData();
        request.groups().forEach(asked -> {
            var group = new OffsetFetchResponseGroup().setGroupId(asked.groupId());
            Long offset = groups.get(asked.groupId());
            if (offset != null) {
                var partition = new OffsetFetchResponsePartitions().setCommittedOffset(offset);
                group.topics()
                        .add(new OffsetFetchResponseTopics().setName("orders").setPartitions(List.of(partition)));
            }
            answer.groups().add(group);
        });
        return answer;
    }

    private ApiMessage settings(DescribeConfigsRequestData request) {
        var setting = new DescribeConfigsResourceResult()
                .setName("cleanup.policy")
                .setValue(cleanupPolicy)
                .setConfigSource((byte) 1);
        return new DescribeConfigsResponseData()
                .setResults(request.resources().stream()
                        .map(resource -> new DescribeConfigsResult()
                                .setResourceType(resource.resourceType())
                                .setResourceName(resource.resourceName())
                                .setConfigs(List.of(setting)))
                        .toList());
    }

    @Override
    public void close() throws IOException {
        server.close();
        frozen.close();
    }
}
