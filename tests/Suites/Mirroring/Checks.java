import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;

/** Assertions, deadlines and the suite's report. */
final class Checks {
    static final Duration TIMEOUT = Duration.ofSeconds(120);

    private static final long START_NANOS = System.nanoTime();
    private static int passed;
    private static int failed;

    interface Action {
        void run() throws Exception;
    }

    /** Runs and reports a check, which returns the details to print. */
    static void check(String claim, Callable<String> check) {
        attempt(claim, () -> {
            log("%-76s passed   %s".formatted(claim, check.call()));
            passed++;
        });
    }

    /** Runs an action, and reports it only if it fails. */
    static boolean attempt(String name, Action action) {
        try {
            action.run();
            return true;
        } catch (Exception | AssertionError error) {
            log("%-76s failed   %s".formatted(name, error));
            error.printStackTrace();
            failed++;
            return false;
        }
    }

    /** Repeats an action until it no longer throws. */
    static void eventually(Action action) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                action.run();
                return;
            } catch (Exception | AssertionError error) {
                if (System.nanoTime() > deadline) {
                    throw error;
                }
                Thread.sleep(200);
            }
        }
    }

    static void require(boolean condition, String failure) {
        if (!condition) {
            throw new AssertionError(failure);
        }
    }

    static void requireEqual(String subject, Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) {
            throw new AssertionError(subject + ": expected " + expected + ", found " + actual);
        }
    }

    /** Compares long lists, and reports only the first difference. */
    static <T> void requireSameItems(String subject, List<T> expected, List<T> actual) {
        for (int i = 0; i < Math.max(expected.size(), actual.size()); i++) {
            requireEqual(subject + ", item " + i, i < expected.size() ? expected.get(i) : null, i < actual.size() ? actual.get(i) : null);
        }
    }

    static void log(String text) {
        System.out.printf("mirroring %4d s  %s%n", Duration.ofNanos(System.nanoTime() - START_NANOS).toSeconds(), text);
    }

    /** Prints the totals and returns the exit code. */
    static int summarize() {
        System.out.println(passed + " passed, " + failed + " failed");
        return failed == 0 && passed > 0 ? 0 : 1;
    }
}
