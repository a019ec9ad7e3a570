package dev.shelfmark.tool.restore.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.shelfmark.tool.restore.files.SettingsBackup.Acl;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.Quota;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads the files of format 2, which has no share groups, no tiered ends, no omissions, and no partition count of the metadata topic.
 * The result keeps the version 2, so that a caller can tell "none" from "not saved".
 */
final class Format2 {
    static final int VERSION = 2;

    private Format2() {}

    record OldBackup(
            int version,
            String clusterId,
            String bootstrapServers,
            long takenAtMs,
            List<SettingsBackup.Topic> topics,
            List<Acl> acls,
            List<Quota> quotas,
            Map<String, List<Position>> groups) {
        SettingsBackup upgrade() {
            return new SettingsBackup(
                    version,
                    clusterId,
                    bootstrapServers,
                    takenAtMs,
                    topics,
                    acls,
                    quotas,
                    groups,
                    Map.of(),
                    Map.of(),
                    List.of());
        }
    }

    record OldLog(long start, long end) {
        SettingsBackup.Log upgrade() {
            return new SettingsBackup.Log(start, end);
        }
    }

    record OldPlan(
            int version,
            String lostClusterId,
            String clusterId,
            long firstProducerId,
            List<Plan.Topic> topics,
            List<Acl> acls,
            List<Quota> quotas,
            Map<String, List<Position>> groups) {
        Plan upgrade() {
            return new Plan(
                    version,
                    lostClusterId,
                    clusterId,
                    firstProducerId,
                    topics,
                    acls,
                    quotas,
                    groups,
                    Map.of(),
                    Map.of(),
                    Plan.UNKNOWN_PARTITIONS,
                    0);
        }
    }

    static SimpleModule module() {
        return new SimpleModule("format 2")
                .addDeserializer(SettingsBackup.class, from(OldBackup.class, OldBackup::upgrade))
                .addDeserializer(SettingsBackup.Log.class, from(OldLog.class, OldLog::upgrade))
                .addDeserializer(Plan.class, from(OldPlan.class, OldPlan::upgrade));
    }

    private static <O, T> JsonDeserializer<T> from(Class<O> old, Function<O, T> upgrade) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser json, DeserializationContext context) throws IOException {
                return upgrade.apply(context.readValue(json, old));
            }
        };
    }
}
