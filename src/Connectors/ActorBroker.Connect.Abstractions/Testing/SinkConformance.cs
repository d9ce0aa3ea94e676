using System.Diagnostics;

namespace ActorBroker.Connect.Testing;

/// <summary>
/// Checks that a sink keeps the contract of <see cref="SinkConnector"/> against a real system, in any test framework. Create an
/// instance, with an empty target, for each <see cref="SinkCheck"/>.
/// </summary>
/// <remarks>
/// A record has an int32 key, and a struct with the int32 fields <c>id</c> and <c>revision</c>. It is in one of two partitions. A sink
/// that buffers must be configured to commit soon, by time or after two records of a partition.
/// </remarks>
/// <typeparam name="TConnector">The sink.</typeparam>
public sealed class SinkConformance<TConnector> : ConnectorConformance
    where TConnector : SinkConnector, new()
{
    private const int Partitions = 2;

    private static readonly TimeSpan OutageWait = TimeSpan.FromSeconds(1);
    private static readonly ConnectSchema RowSchema =
        ConnectSchema.Struct(new("id", ConnectSchema.Int32), new("revision", ConnectSchema.Int32)) with { Name = "Row" };

    private readonly List<ConformanceRow> expected = [];
    private SinkHarness sink = null!;

    /// <summary>Gets the function that returns every row that the sink has written so far, without the connector's help.</summary>
    public required Func<Task<IEnumerable<ConformanceRow>>> ReadRows { get; init; }

    /// <summary>Gets the topic of the records. The default is <c>conformance</c>.</summary>
    public string Topic { get; init; } = "conformance";

    /// <summary>Gets what the sink promises. The default is at least once.</summary>
    public SinkGuarantee Guarantee { get; init; }

    /// <summary>Gets whether <see cref="ReadRows"/> returns the appended rows of a partition in their order. The default is true.</summary>
    public bool ReadsInOrder { get; init; } = true;

    /// <summary>Gets what a tombstone does. Without it, the tombstone check does not apply.</summary>
    public TombstoneEffect? Tombstones { get; init; }

    /// <summary>Gets the function that changes the key or value of a record, or a tombstone, to the form that the sink needs.</summary>
    public Func<ConnectRecord, ConnectRecord> Adapt { get; init; } = static record => record;

    /// <summary>Gets the function that turns a record into one that can never be written. The bad-record checks need it.</summary>
    public Func<ConnectRecord, ConnectRecord>? Spoil { get; init; }

    /// <summary>Runs one check, and returns whether it applies to this sink.</summary>
    /// <exception cref="ConformanceException">The sink failed the check.</exception>
    /// <exception cref="InvalidOperationException">This instance has already run a check.</exception>
    public async Task<bool> RunAsync(SinkCheck check)
    {
        sink = sink is null
            ? new(Create) { Timeout = Timeout, ToleratesErrors = check is SinkCheck.BadRecordTolerated or SinkCheck.Tombstones }
            : throw new InvalidOperationException("Create an instance, with an empty target, for each check.");
        Func<Task>? run = check switch
        {
            SinkCheck.Settings => CheckSettingsAsync,
            SinkCheck.Secrets => new SettingsChecks<TConnector>(this).CheckSecretsAsync,
            SinkCheck.Delivery => CheckDeliveryAsync,
            SinkCheck.Order => ReadsInOrder || Guarantee == SinkGuarantee.LatestByKey ? CheckOrderAsync : null,
            SinkCheck.Restart => CheckRestartAsync,
            SinkCheck.Redelivery => CheckRedeliveryAsync,
            SinkCheck.Rebalance => CheckRebalanceAsync,
            SinkCheck.Tombstones => Tombstones is null ? null : CheckTombstonesAsync,
            SinkCheck.BadRecordTolerated => Spoil is null ? null : CheckToleratedAsync,
            SinkCheck.BadRecordFails => Spoil is null ? null : CheckFailureAsync,
            SinkCheck.Cancellation => CheckCancellationAsync,
            SinkCheck.Disposal => CheckDisposalAsync,
            SinkCheck.Outage => Interrupt is null ? null : CheckOutageAsync,
            _ => throw new ArgumentOutOfRangeException(nameof(check)),
        };
        try
        {
            return await RunCheckAsync(check, run);
        }
        finally
        {
            await Task.Run(sink.StopAsync).WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private TConnector Create() => PluginHarness.Create<TConnector>(Settings, Context);

    private async Task CheckSettingsAsync()
    {
        await new SettingsChecks<TConnector>(this).CheckSettingsAsync();
        RequireNone(await ReadRows(), "Validation wrote rows");
    }

    private async Task CheckDeliveryAsync()
    {
        await DeliverAsync(Rows(1, 4));
        await DeliverAsync([]);
        await DeliverAsync(Rows(5, 36));
        await VerifyAsync(afterFailure: false);
    }

    private async Task CheckOrderAsync()
    {
        await DeliverAsync([.. Enumerable.Range(1, 5).SelectMany(revision => Rows(1, 4, revision))]);
        await DeliverAsync([.. Rows(1, 4, revision: 6), .. Rows(1, 4, revision: 7)]);
        await VerifyAsync(afterFailure: false);
    }

    private async Task CheckRestartAsync()
    {
        // An odd number for each partition leaves a record in the buffer of a sink that writes pairs.
        await DeliverAsync(Rows(1, 6));
        await sink.CommitAsync();
        await RequireStopAsync(sink.StopAsync);
        await DeliverAsync(Rows(7, 6));
        await VerifyAsync(afterFailure: true);
    }

    private async Task CheckRedeliveryAsync()
    {
        await DeliverAsync(Rows(1, 4));
        await DrainAsync();
        await DeliverAsync([.. Rows(5, 4), .. Rows(1, 4, revision: 2)]);
        await RequireStopAsync(sink.StopAsync);

        // The second crash is between the flush and the commit.
        await DeliverAsync(Rows(1, 4, revision: 3));
        await sink.FlushAsync();
        await RequireStopAsync(sink.StopAsync);
        await VerifyAsync(afterFailure: true);
    }

    private async Task CheckRebalanceAsync()
    {
        var lost = new SinkPartition(Topic, 1);
        await DeliverAsync(Rows(1, 6));
        var before = await CountAsync();
        await sink.RevokeAsync(lost);
        await DeliverAsync([]);
        await sink.CommitAsync();
        Require(await CountAsync() == before, "The task wrote rows of a partition that it had lost. Discard its buffer in CloseAsync.");
        sink.Reassign(lost);
        await DeliverAsync(Rows(7, 6));
        await VerifyAsync(afterFailure: true);

        async Task<int> CountAsync() => (await ReadRows()).Count(row => row.Id % Partitions == lost.Partition);
    }

    private async Task CheckTombstonesAsync()
    {
        await DeliverAsync(Rows(1, 4));
        await DrainAsync();
        ConnectRecord[] batch = [.. Rows(5, 4), Tombstone(1), Tombstone(5), Tombstone(2), Tombstone(100)];
        expected.RemoveAll(row => row.Id is 1 or 2 or 5 && Tombstones == TombstoneEffect.Delete);
        await DeliverAsync([.. batch, .. Rows(2, 1, revision: 2), .. Rows(9, 3)]);
        await VerifyAsync(afterFailure: false);
        var reports = Tombstones == TombstoneEffect.Report ? 4 : 0;
        Require(sink.DeadLetters.Count == reports, $"The task reported {sink.DeadLetters.Count} of 4 tombstones, instead of {reports}.");
    }

    private async Task CheckToleratedAsync()
    {
        await DeliverAsync(BatchWithBadRecord());
        await VerifyAsync(afterFailure: true);
        var reported = sink.DeadLetters.Select(static letter => $"offset {letter.Record.Offset} of {letter.Record.Origin}").ToList();
        Require(reported.SequenceEqual([$"offset 2 of {Topic}-0"]),
            $"The task must report offset 2 of {Topic}-0 once, with ReportAsync. It reported [{string.Join(", ", reported)}].");
    }

    private async Task CheckFailureAsync()
    {
        var error = await ErrorOfAsync(
            async () =>
            {
                await sink.WriteAsync(BatchWithBadRecord());
                await DrainAsync();
            },
            2 * Timeout,
            "Writing a bad record");
        Require(error is not (null or ConformanceException), "The bad record did not fail the task. Pass it to ReportAsync.");
        Require(error is not RetriableConnectException,
            "The bad record caused a RetriableConnectException, so it would be retried forever.");
        Require(sink.Committed.GetValueOrDefault(new(Topic, 0)).Offset <= 2, "The offset of the bad record was committed.");
    }

    private async Task CheckCancellationAsync()
    {
        await DeliverAsync(Rows(1, 4));
        await WriteUntilCancelledAsync(Rows(5, 8), TimeSpan.Zero);
        await VerifyAsync(afterFailure: true);
    }

    private async Task CheckDisposalAsync()
    {
        await DisposeUnstartedAsync(Create());
        await DeliverAsync(Rows(1, 6));
        var before = (await ReadRows()).Count();
        await RequireStopAsync(sink.StopAsync);
        Require((await ReadRows()).Count() == before,
            "CloseAsync or DisposeAsync wrote rows. By then, another task may own the partition.");
    }

    private async Task CheckOutageAsync()
    {
        await DeliverAsync(Rows(1, 4));
        await DrainAsync();
        var restore = await Interrupt!();
        try
        {
            await WriteUntilCancelledAsync(Rows(5, 8), OutageWait);
        }
        finally
        {
            await restore();
        }

        await VerifyAsync(afterFailure: true);
    }

    /// <summary>Writes and commits with a token that is cancelled after a delay, and stops the task. Any exception is allowed.</summary>
    private async Task WriteUntilCancelledAsync(ConnectRecord[] records, TimeSpan delay)
    {
        sink.Timeout = delay;
        await ErrorOfAsync(
            async () =>
            {
                await sink.WriteAsync(records);
                await sink.CommitAsync();
            },
            (2 * delay) + StopTimeout,
            "A cancelled write");
        sink.Timeout = Timeout;
        await RequireStopAsync(sink.StopAsync);
    }

    /// <summary>Returns records with consecutive ids, and expects their rows.</summary>
    private ConnectRecord[] Rows(int firstId, int count, int revision = 1)
    {
        ConformanceRow[] rows = [.. Enumerable.Range(firstId, count).Select(id => new ConformanceRow(id, revision))];
        expected.AddRange(rows);
        return Array.ConvertAll(rows, row => RecordOf(row.Id, new ConnectStruct(RowSchema, [row.Id, row.Revision])));
    }

    private ConnectRecord Tombstone(int id) => RecordOf(id, null);

    private ConnectRecord RecordOf(int id, ConnectStruct? value) => Adapt(new()
    {
        Topic = Topic,
        Partition = id % Partitions,
        Timestamp = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        Key = new(ConnectSchema.Int32, id),
        Value = value,
    });

    /// <summary>The bad record has offset 2 in partition 0.</summary>
    private ConnectRecord[] BatchWithBadRecord() =>
        [.. Rows(1, 4), Spoil!(RecordOf(100, new ConnectStruct(RowSchema, [100, 1]))), .. Rows(5, 4)];

    /// <summary>Writes as the worker does, which repeats a batch after a retriable error.</summary>
    private async Task DeliverAsync(ConnectRecord[] records)
    {
        for (var watch = Stopwatch.StartNew(); ; records = [])
        {
            try
            {
                await sink.WriteAsync(records);
                return;
            }
            catch (RetriableConnectException) when (watch.Elapsed < Timeout)
            {
                await Task.Delay(PollInterval);
            }
        }
    }

    private async Task DrainAsync()
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(PollInterval))
        {
            await DeliverAsync([]);
            await sink.CommitAsync();
            if (!sink.Uncommitted.Any() || watch.Elapsed > Timeout)
            {
                RequireNone(sink.Uncommitted, $"After {Timeout.TotalSeconds} s, the last offsets of these partitions are not committed");
                return;
            }
        }
    }

    /// <summary>Compares the target with the records once all offsets are committed, and the task can add nothing.</summary>
    private async Task VerifyAsync(bool afterFailure)
    {
        await DrainAsync();
        await RequireStopAsync(sink.StopAsync);
        var rows = (await ReadRows()).ToList();
        var isKeyed = Guarantee == SinkGuarantee.LatestByKey;
        var wanted = isKeyed ? [.. expected.GroupBy(static row => row.Id).Select(static changes => changes.Last())] : expected;
        RequireNone(wanted.Except(rows), "Offsets are committed, but these rows (id/revision) are missing");
        RequireNone(rows.Except(wanted), "These rows (id/revision) must not be there");
        if (!afterFailure || Guarantee != SinkGuarantee.AtLeastOnce)
        {
            RequireNone(
                rows.CountBy(static row => row).Where(static row => row.Value > 1).Select(static row => row.Key),
                "These rows (id/revision) are repeated");
        }

        if (ReadsInOrder && !isKeyed)
        {
            RequireNone(
                ByPartition(rows).Zip(ByPartition(wanted)).Where(static pair => pair.First != pair.Second)
                    .Select(static pair => pair.First),
                "These rows (id/revision) are out of order");
        }

        static IEnumerable<ConformanceRow> ByPartition(List<ConformanceRow> rows) =>
            rows.Distinct().OrderBy(static row => row.Id % Partitions);
    }
}
