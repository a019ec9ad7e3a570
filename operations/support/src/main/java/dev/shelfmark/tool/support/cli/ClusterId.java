package dev.shelfmark.tool.support.cli;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a cluster's id as a script passes it, for example with the carriage return of a file that was saved on Windows. */
public final class ClusterId implements ITypeConverter<String> {

    @Override
    public String convert(String typed) {
        String id = typed.strip();
        if (id.isEmpty() || id.chars().anyMatch(Character::isISOControl)) {
            throw new TypeConversionException("a cluster's id is one line of text, and is not empty");
        }
        return id;
    }
}
