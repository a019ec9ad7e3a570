package dev.shelfmark.compat.dynamodb;

import dev.shelfmark.compat.harness.StoreBackEnd;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.store.admin.StoreAdministration;

/** Runs the suite on a DynamoDB test server. */
public final class DynamoDbBackEnd implements StoreBackEnd {

    @Override
    public String name() {
        return "dynamodb";
    }

    @Override
    public StoreHarness start() {
        DynamoDbHarness harness = new DynamoDbHarness(DynamoDbServer.start());
        try (StoreAdministration administration = harness.administration()) {
            administration.migrate();
        }
        return harness;
    }
}
