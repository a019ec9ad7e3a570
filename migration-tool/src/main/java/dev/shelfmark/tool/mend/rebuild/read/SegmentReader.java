package dev.shelfmark.tool.mend.rebuild.read;

import dev.shelfmark.tool.bucket.ArchivedObjectException;
import dev.shelfmark.tool.bucket.ObjectContents;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.StoredSegment;
import dev.shelfmark.tool.bucket.UnreadableSegmentException;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.mend.rebuild.plan.FoundSegment;
import dev.shelfmark.tool.mend.rebuild.plan.SegmentAction;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Reads segments and checks their objects, without regard to the catalogue. Thread-safe. */
public final class SegmentReader {

    private final SegmentLayout layout;
    private final Set<String> required;
    private final ObjectContents contents;
    private final Instant latest;

    /**
     * Creates a reader.
     *
     * @param latest objects written after this time count as written in the future
     */
    public SegmentReader(SegmentLayout layout, ObjectContents contents, Instant latest) {
        this.layout = layout;
        this.required = layout.required();
        this.contents = contents;
        this.latest = latest;
    }

    /** A segment that has the same file below two prefixes. */
    public static FoundSegment twice(SegmentName name) {
        return FoundSegment.troubled(
                name, SegmentAction.UNREADABLE, "it has objects below different prefixes; choose one with --prefix");
    }

    /** Reads a segment. Opens no object if the listing already shows that the segment cannot be used. */
    public FoundSegment read(FoundObjects objects) {
        return objects.twice() ? twice(objects.name()) : read(objects.name(), objects.files());
    }

    /** Reads a segment of which there is one object for each file. */
    public FoundSegment read(SegmentName name, Map<String, StoredObject> files) {
        if (!files.keySet().containsAll(required)) {
            TreeSet<String> missing = new TreeSet<>(required);
            missing.removeAll(files.keySet());
            return FoundSegment.troubled(
                    name,
                    SegmentAction.INCOMPLETE,
                    "missing: " + String.join(", ", missing) + "; there: "
                            + String.join(", ", new TreeSet<>(files.keySet())));
        }
        StoredSegment segment = new StoredSegment(name, files);
        Instant modified = segment.lastModified();
        if (modified != null && modified.isAfter(latest)) {
            return FoundSegment.troubled(
                    name,
                    SegmentAction.CLOCK_SKEW,
                    "written at " + modified
                            + ", which is in the future: put this machine's or the storage's clock right,"
                            + " or allow for it with --clock-skew");
        }
        try {
            SegmentDescription description = layout.describe(segment, contents);
            return FoundSegment.described(name, description);
        } catch (UnreadableSegmentException e) {
            return FoundSegment.troubled(name, SegmentAction.UNREADABLE, String.valueOf(e.getMessage()));
        } catch (NoSuchFileException e) {
            return FoundSegment.troubled(
                    name, SegmentAction.UNREADABLE, "an object that was listed is not there: " + FileErrors.reason(e));
        } catch (ArchivedObjectException e) {
            return FoundSegment.troubled(name, SegmentAction.UNREADABLE, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw ToolFailure.storage("can't read the objects of segment " + name + ": " + FileErrors.reason(e), e);
        }
    }
}
