package dev.shelfmark.tool.support.console;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.SerializerProvider;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.List;

/** Prints a table as an array of JSON objects. The array stays open if the table is incomplete. */
final class JsonRows<R> implements RowWriter<R> {

    private final List<Column<R>> columns;
    private final List<SerializedString> names;
    private final PrintWriter out;
    private final JsonGenerator json;
    private String beforeRow = "[\n  ";

    JsonRows(List<Column<R>> columns, PrintWriter out) {
        this.columns = columns;
        this.names =
                columns.stream().map(Column::name).map(SerializedString::new).toList();
        this.out = out;
        try {
            // Each row is a document of its own for Jackson, indented as an element of the array.
            this.json = Json.MAPPER
                    .createGenerator(out)
                    .disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM)
                    .setPrettyPrinter(new DefaultPrettyPrinter(
                                    Separators.createDefaultInstance().withRootSeparator(""))
                            .withObjectIndenter(new DefaultIndenter("  ", "\n  ")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void add(R row) {
        // A provider is quick only for the types that the mapper had met when it was created.
        SerializerProvider values = Json.MAPPER.getSerializerProviderInstance();
        try {
            json.writeRaw(beforeRow);
            beforeRow = ",\n  ";
            json.writeStartObject();
            for (int i = 0; i < columns.size(); i++) {
                json.writeFieldName(names.get(i));
                values.defaultSerializeValue(columns.get(i).json(row), json);
            }
            json.writeEndObject();
            json.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void end(boolean isEmpty, boolean isComplete) {
        if (!isEmpty) {
            out.println(isComplete ? "\n]" : "");
        } else if (isComplete) {
            out.println("[ ]");
        }
    }
}
