using System.Net;
using ActorBroker.Client.Serdes;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Diagnosis;

namespace ActorBroker.Connect.Tests.Runtime;

public sealed class TaskFailureTests(RuntimeNode node) : RuntimeTest(node)
{
    private static readonly RetriableConnectException Outage = new("down") { RetryAfter = TimeSpan.FromMilliseconds(1) };

    [Fact]
    public async Task A_failed_sink_commits_its_marks_without_a_flush()
    {
        Worker = Worker with { OffsetFlushIntervalMs = int.MaxValue };
        await ProduceAsync("a", "b", "c");
        var task = Start(Sink, new()
        {
            OnRecord = (context, record) => Mark(context, record.Offset < 2 ? record : throw new IOException()),
            OnFlush = _ => throw new InvalidOperationException(),
        });

        await task.FailsAsync<IOException>();

        Assert.Equal(2, await OffsetAsync(Sink));
    }

    [Fact]
    public async Task A_retry_leaves_out_the_marked_records()
    {
        await ProduceAsync("a", "b", "c");
        var (seen, failures) = (new List<long>(), 0);
        var task = Start(Sink, new()
        {
            OnRecord = (context, record) =>
            {
                seen.Add(record.Offset);
                return Mark(context, record.Offset == 1 && ++failures <= 2 ? throw Outage : record);
            },
        });

        await task.UntilAsync(script => script.Written.Contains("c"));

        Assert.Equal([0, 1, 1, 1, 2], seen);
    }

    [Fact]
    public async Task A_mark_is_not_committed_past_a_lost_dead_letter()
    {
        Worker = Worker with { OffsetFlushIntervalMs = int.MaxValue };
        await CreateAsync($"{Name}-dead", 1, ("cleanup.policy", "compact"));
        await ProduceAsync("a");
        var task = Start($"{Sink} {Tolerant} errors.deadletterqueue.topic.name={Name}-dead", new() { OnRecord = Mark });
        await task.UntilAsync(script => script.Written.Contains("a"));

        // A compacted topic rejects the dead letter, which has no key.
        await ProduceAsync("bad", "c");
        await task.FailsAsync<IOException>();

        Assert.Equal(1, await OffsetAsync(Sink));
    }

    [Fact]
    public async Task A_recurring_outage_stops_a_source_only_if_each_run_repeats_its_records()
    {
        var script = new TaskScript();
        for (var run = 0; run < 2 * RestartPolicy.MaxOutageRuns; run++)
        {
            script.Send(Name, run, ["committed"]);
            script.Batches.Writer.TryWrite(() => throw Outage);
            script.Batches.Writer.TryWrite(() => throw Outage);
        }

        for (var run = 0; run < 2 * RestartPolicy.MaxOutageRuns; run++)
        {
            // The position that precedes the partial batch is no progress with the snapshot.
            script.Send(Name, 100 + run, ["committed"]);
            script.Batches.Writer.TryWrite(() => new([new() { Topic = Name, Value = "repeated" }]) { IsPartial = true });
            script.Batches.Writer.TryWrite(() => throw Outage);
        }

        Assert.Contains("another copy", (await Start(Source, script).FailsAsync<PermanentConnectException>()).Message);
        Assert.Equal(RestartPolicy.MaxOutageRuns, (await Kafka.RecordsAsync(Name)).Count(static one => one.ValueText == "repeated"));
    }

    [Fact]
    public async Task A_record_that_fails_in_an_outage_of_the_registry_is_not_a_permanent_failure()
    {
        await ProduceAsync("a");

        var failure = await Start(Sink, new() { OnTransform = _ => throw Outage }).FailsAsync<RecordFailedException>();

        Assert.False(RestartPolicy.IsPermanent(failure));
        Assert.DoesNotContain("errors.tolerance", failure.Message);
    }

    [Theory]
    [InlineData(HttpStatusCode.Unauthorized, false)]
    [InlineData(HttpStatusCode.Forbidden, false)]
    [InlineData(HttpStatusCode.Conflict, true)]
    public async Task A_registry_that_denies_access_is_not_a_bad_record(HttpStatusCode status, bool isBadRecord)
    {
        await ProduceAsync("a");
        var error = new ConnectDataException("no schema", new SchemaRegistryException("no") { StatusCode = status, ErrorCode = 1 });

        var failure = await Start(Sink, new() { OnTransform = _ => throw error }).FailsAsync<RecordFailedException>();

        Assert.Equal((isBadRecord, isBadRecord), (RestartPolicy.IsPermanent(failure), failure.Message.Contains("errors.tolerance")));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    [InlineData(HttpStatusCode.Forbidden)]
    [InlineData(HttpStatusCode.NotFound)] // Without an error code, it is a wrong URL.
    public async Task A_registry_that_fails_for_every_record_skips_none(HttpStatusCode? status)
    {
        await ProduceAsync("a");
        var error = new ConnectDataException("no schema", new SchemaRegistryException("no") { StatusCode = status });
        var source = Start($"{Source} {Tolerant} name={Name}-source", new() { OnTransform = _ => throw error });
        source.Script.Send(Name, 1, ["b"]);

        foreach (var task in new[] { source, Start($"{Sink} {Tolerant}", new() { OnTransform = _ => throw error }) })
        {
            Assert.False(RestartPolicy.IsPermanent(await task.FailsAsync<RecordFailedException>()));
            Assert.Equal(0, task.Handle.Statistics[TaskCounter.Skipped]);
        }
    }

    [Fact]
    public async Task Restarts_during_an_outage_of_the_target_do_not_repeat_a_dead_letter()
    {
        await ProduceAsync("a", "bad", "c");
        var script = new TaskScript { OnRecord = static (_, _) => throw new IOException() };
        var task = Start($"{Sink} {Tolerant} errors.deadletterqueue.topic.name={Name}-dead", script);
        await task.FailsAsync<IOException>();

        await Assert.ThrowsAsync<IOException>(() => task.Handle.RunAsync(default).WaitAsync(Eventually.Deadline));

        Assert.Equal("bad", Assert.Single(await Kafka.RecordsAsync($"{Name}-dead")).ValueText);
    }

    [Fact]
    public async Task A_sink_that_only_seeks_before_it_fails_repeats_nothing_and_keeps_restarting()
    {
        await ProduceAsync("a", "b");
        var task = Start(Sink, new()
        {
            OnOpen = static (context, partition) =>
            {
                context.Seek(partition, 1);
                return Task.CompletedTask;
            },
            OnRecord = static (_, _) => throw new InvalidOperationException("permission denied"),
        });
        await task.FailsAsync<InvalidOperationException>();

        for (var run = 0; run < RestartPolicy.MaxErrorRuns; run++)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => task.Handle.RunAsync(default).WaitAsync(Eventually.Deadline));
        }
    }

    [Fact]
    public async Task A_record_that_the_broker_rejects_is_named_by_its_key()
    {
        await CreateAsync(Name, 1, ("max.message.bytes", "1000"));
        var task = Start(Source);
        task.Script.Send(1, [new() { Topic = Name, Key = "order-7", Value = new string('x', 100_000) }]);

        Assert.Contains($"{Name} with the key order-7", (await task.FailsAsync<RecordFailedException>()).Message);
    }

    [Fact]
    public void A_permanent_failure_stays_in_the_status_topic_for_the_next_worker()
    {
        var (board, task) = (new StatusBoard("node-1", isShared: true), new UnitId("c", 0));
        board.Report(task, new(UnitStatus.Failed, "node-1", Trace: "bad") { HaltedAt = 7 });

        board.Release(task, stillExists: true);
        board.ReleaseStale();

        var stored = Assert.Single(board.GetUnwritten()).Value;
        Assert.Equal("""{"state":"FAILED","trace":"bad","worker_id":"node-1","generation":0,"version":null,"halted_at":7}""", stored);
        Assert.Equal(7, UnitStatus.Parse(stored)!.HaltedAt);
        board.ReleaseOrphans(["node-1"], exists: static _ => false);
        Assert.Empty(board.StatusesOf("c"));
    }

    [Fact]
    public void A_running_task_with_a_failed_table_is_a_health_problem()
    {
        Assert.Null(ConnectorHealth.OfState("c", "0", UnitStatus.Running, null));
        Assert.Contains("problem with orders: denied", $"{ConnectorHealth.OfState("c", "0", UnitStatus.Running, "orders: denied.")}");
    }

    private static Task Mark(SinkTaskContext context, SinkRecord record)
    {
        context.MarkWritten(record);
        return Task.CompletedTask;
    }
}
