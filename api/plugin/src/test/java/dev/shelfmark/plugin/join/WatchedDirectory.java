package dev.shelfmark.plugin.join;

import dev.shelfmark.plugin.config.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A state directory that lets a test act before a whole file is read or replaced. */
record WatchedDirectory(StateDirectory disk, Watcher watcher) implements StateDirectory {

    interface Watcher {
        void beforeUsing(Path file) throws IOException;
    }

    @Override
    public Path path() {
        return disk.path();
    }

    @Override
    public Optional<List<String>> read(String name) throws IOException {
        watcher.beforeUsing(path().resolve(name));
        return disk.read(name);
    }

    @Override
    public void write(String name, List<String> lines) throws IOException {
        watcher.beforeUsing(path().resolve(name));
        disk.write(name, lines);
    }

    @Override
    public void append(String name, List<String> lines) throws IOException {
        disk.append(name, lines);
    }
}
