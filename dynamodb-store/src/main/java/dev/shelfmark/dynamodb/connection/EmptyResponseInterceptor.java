package dev.shelfmark.dynamodb.connection;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Optional;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;

/**
 * Fails a call if a successful response has an empty body. DynamoDB returns a JSON object for every operation that we
 * use, so an empty body is always an error. However, the SDK would parse it as an object without fields, which looks
 * like a missing item or a successful transaction.
 */
final class EmptyResponseInterceptor implements ExecutionInterceptor {

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        Optional<InputStream> body = context.responseBody();
        return context.httpResponse().isSuccessful() ? Optional.of(notEmpty(body)) : body;
    }

    private static InputStream notEmpty(Optional<InputStream> body) {
        PushbackInputStream content = new PushbackInputStream(body.orElseGet(InputStream::nullInputStream));
        try {
            int first = content.read();
            if (first < 0) {
                content.close();
                throw SdkClientException.create("an answer without content");
            }
            content.unread(first);
            return content;
        } catch (IOException e) {
            throw SdkClientException.create("an answer that cannot be read", e);
        }
    }
}
