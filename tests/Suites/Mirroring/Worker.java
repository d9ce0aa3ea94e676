import java.util.*;
import java.util.concurrent.*;

/** A client on a dedicated thread, and the records that it has committed. */
abstract class Worker {
    protected final Queue<StoredRecord> committed = new LinkedBlockingQueue<>();
    protected volatile boolean stopping;
    private final FutureTask<Void> task = new FutureTask<>(() -> {
        run();
        return null;
    });

    protected abstract void run() throws Exception;

    static void start(List<? extends Worker> workers) {
        for (Worker worker : workers) {
            new Thread(worker.task).start();
        }
    }

    /** Stops the workers concurrently, and throws the error of any that failed. */
    static void stop(List<? extends Worker> workers) throws Exception {
        workers.forEach(worker -> worker.stopping = true);
        for (Worker worker : workers) {
            worker.task.get(Checks.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Waits until every worker has committed the given number of additional records. */
    static void awaitProgress(List<? extends Worker> workers, int records) throws Exception {
        var goals = workers.stream().map(worker -> worker.committed.size() + records).toList().iterator();
        for (Worker worker : workers) {
            int goal = goals.next();
            Checks.eventually(() -> Checks.require(worker.task.isDone() || worker.committed.size() >= goal, worker + " is stalled"));
            if (worker.task.isDone()) {
                worker.task.get();
            }
        }
    }

    static List<StoredRecord> committedBy(List<? extends Worker> workers) {
        return StoredRecord.sorted(workers.stream().flatMap(worker -> worker.committed.stream()).toList());
    }
}
