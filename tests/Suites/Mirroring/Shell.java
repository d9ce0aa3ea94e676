import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs commands, which must succeed, and returns their output. */
final class Shell {
    /** Runs a shell command line in which `actorbroker` is the program under test. */
    static String run(String line) throws Exception {
        return run(List.of("bash", "-c", "actorbroker() { exec \"$0\" \"$@\"; }; " + line, System.getProperty("program")));
    }

    static String run(List<String> command) throws Exception {
        var log = Files.createTempFile(Path.of(System.getProperty("work")), "command", ".log");
        var process = new ProcessBuilder(command)
            .redirectInput(new File("/dev/null")).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        // The launcher may have to build the program.
        if (!process.waitFor(10, TimeUnit.MINUTES)) {
            process.destroyForcibly().waitFor();
        }
        var output = Files.readString(log);
        Checks.require(process.exitValue() == 0, String.join(" ", command) + " exited with " + process.exitValue() + ":\n" + output);
        return output;
    }
}
