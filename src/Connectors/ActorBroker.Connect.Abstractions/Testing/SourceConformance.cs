using System.Diagnostics;
using System.Text.Json;

namespace ActorBroker.Connect.Testing;

/// <summary>
/// Checks that a source keeps the contract of <see cref="SourceConnector"/> against a real system, in any test framework. Create an
/// instance, with an empty table, file or queue, for each <see cref="SourceCheck"/>.
/// </summary>
/// <remarks>
/// A check adds items with the ids 1, 2, 3 and so on. Configure the source to read the items that exist when it first starts, and to
/// use batches of a few records, so that restarts fall between them.
/// </remarks>
/// <typeparam name="TConnector">The source.</typeparam>
public sealed class SourceConformance<TConnector> : ConnectorConformance
    where TConnector : SourceConnector, new()
{
    private const int ItemsPerStep = 10;
    private const int RestartsPerStep = 3;

    private static readonly TimeSpan IdleWait = TimeSpan.FromMilliseconds(500);

    private readonly List<int> received = [];
    private readonly List<(IReadOnlyList<SourcePosition> Positions, string AsYielded)> positions = [];
    private SourceHarness source = null!;
    private int lastId;
    private int committedCount;

    /// <summary>Gets the function that adds items with these ids to the external system, in order.</summary>
    public required Func<IReadOnlyList<int>, Task> Append { get; init; }

    /// <summary>Gets the function that returns the id of a record's item, or null for another record, such as a heartbeat.</summary>
    public required Func<ConnectRecord, int?> IdOf { get; init; }

    /// <summary>Gets whether the source promises the order of its items. The default is true.</summary>
    public bool PreservesOrder { get; init; } = true;

    /// <summary>Gets the function that adds an item that the source cannot read. The bad-record check needs it.</summary>
    public Func<Task>? AppendUnreadable { get; init; }

    private IEnumerable<int> Missing => Enumerable.Range(1, lastId).Except(received);

    private IEnumerable<int> Repeated => received.CountBy(static id => id).Where(static id => id.Value > 1).Select(static id => id.Key);

    /// <summary>Runs one check, and returns whether it applies to this source.</summary>
    /// <exception cref="ConformanceException">The source failed the check.</exception>
    /// <exception cref="InvalidOperationException">This instance has already run a check.</exception>
    public async Task<bool> RunAsync(SourceCheck check)
    {
        source = source is null
            ? new(Create) { IsExactlyOnce = check == SourceCheck.ExactlyOnce }
            : throw new InvalidOperationException("Create an instance, with an empty table, file or queue, for each check.");
        Func<Task>? run = check switch
        {
            SourceCheck.Settings => new SettingsChecks<TConnector>(this).CheckSettingsAsync,
            SourceCheck.Secrets => new SettingsChecks<TConnector>(this).CheckSecretsAsync,
            SourceCheck.Delivery => CheckDeliveryAsync,
            SourceCheck.Order => PreservesOrder ? CheckOrderAsync : null,
            SourceCheck.Restart => CheckRestartAsync,
            SourceCheck.Redelivery => CheckRedeliveryAsync,
            SourceCheck.Positions => CheckPositionsAsync,
            SourceCheck.ExactlyOnce => await SupportsExactlyOnceAsync() ? CheckExactlyOnceAsync : null,
            SourceCheck.BadRecord => AppendUnreadable is null ? null : CheckBadRecordAsync,
            SourceCheck.Cancellation => CheckCancellationAsync,
            SourceCheck.Disposal => CheckDisposalAsync,
            SourceCheck.Outage => Interrupt is null ? null : CheckOutageAsync,
            _ => throw new ArgumentOutOfRangeException(nameof(check)),
        };
        try
        {
            return await RunCheckAsync(check, run);
        }
        finally
        {
            await Task.Run(source.StopAsync).WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private TConnector Create() => PluginHarness.Create<TConnector>(Settings, Context);

    private async Task<bool> SupportsExactlyOnceAsync()
    {
        await using var connector = Create();
        return connector.SupportsExactlyOnce;
    }

    private async Task CheckDeliveryAsync()
    {
        await AppendAndReadAsync();
        await AppendAndReadAsync();
        RequireNone(Repeated, "Without any failure, these items are repeated");
    }

    private async Task CheckOrderAsync()
    {
        await AppendAndReadAsync();
        await AppendAndReadAsync();
        var ids = received.Distinct().ToList();
        RequireNone(ids.Skip(1).Where((id, index) => id < ids[index]), "These items arrived after later ones");
    }

    private async Task CheckRestartAsync()
    {
        // The second step ends a snapshot, which an at-least-once source may repeat as a whole.
        await AppendAndReadAsync();
        await AppendAndReadAsync();
        await CrashAsync();
        await AppendAndReadAsync();
        Require(!Repeated.Contains(1), "After a restart, the task read everything again. Start at the offset from GetOffsetAsync.");
    }

    private async Task CheckRedeliveryAsync()
    {
        for (var step = 0; step < 2; step++)
        {
            await AppendAsync();
            await ReadAsync(() => !Missing.Any(), commits: false);
            await CrashAsync();
            await AppendAndReadAsync();
        }
    }

    private async Task CheckPositionsAsync()
    {
        for (var step = 0; step < 2; step++)
        {
            await AppendAsync();
            for (var restart = 0; restart < RestartsPerStep && Missing.Any(); restart++)
            {
                var before = received.Count;
                await ReadAsync(() => received.Count > before);
                await CrashAsync();
            }

            // An item that is added during an interrupted snapshot may arrive both as a row and as a change.
            await ReadAsync(() => !Missing.Any());
        }

        await CrashAsync();
        await AppendAndReadAsync();
        RequireNone(
            from batch in positions where JsonSerializer.Serialize(batch.Positions) != batch.AsYielded select batch.AsYielded,
            "These positions changed after their batch was yielded, so the worker could store a later one too early");
    }

    private async Task CheckExactlyOnceAsync()
    {
        await CheckPositionsAsync();
        RequireNone(Repeated, "SupportsExactlyOnce is true, but these committed items are repeated");
    }

    private async Task CheckBadRecordAsync()
    {
        await AppendAndReadAsync();
        await AppendAsync();
        await AppendUnreadable!();
        await AppendAsync();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var error = await ErrorOfAsync(() => ReadAsync(() => !Missing.Any()), 2 * Timeout, "Reading a bad item");
            Require(error is not ConformanceException, $"The bad item neither failed the task nor was skipped. {error?.Message}");
            await CrashAsync();
        }

        RequireNone(Missing.Where(id => PreservesOrder && id < received.Max()), "These items were skipped with the bad one");
    }

    private async Task CheckCancellationAsync()
    {
        await AppendAndReadAsync();
        await IdleAsync();
        await CrashAsync();
    }

    private async Task CheckDisposalAsync()
    {
        await DisposeUnstartedAsync(Create());
        await AppendAndReadAsync();
        await CrashAsync();
        await AppendAndReadAsync();
    }

    private async Task CheckOutageAsync()
    {
        await AppendAndReadAsync();
        await AppendAsync();
        var restore = await Interrupt!();
        try
        {
            await ErrorOfAsync(IdleAsync, Timeout, "A read");
            await CrashAsync();
        }
        finally
        {
            await restore();
        }

        await AppendAndReadAsync();
    }

    private Task AppendAsync()
    {
        lastId += ItemsPerStep;
        return Append([.. Enumerable.Range(lastId - ItemsPerStep + 1, ItemsPerStep)]);
    }

    private async Task AppendAndReadAsync()
    {
        await AppendAsync();
        await ReadAsync(() => !Missing.Any());
    }

    /// <summary>Stops the task, and forgets what was not committed, as Kafka may have lost it.</summary>
    private async Task CrashAsync()
    {
        await RequireStopAsync(source.StopAsync);
        received.RemoveRange(committedCount, received.Count - committedCount);
    }

    /// <summary>Reads and commits for a short time, and leaves a read pending unless the source never waits.</summary>
    private async Task IdleAsync()
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < IdleWait && await ReadBatchAsync(IdleWait);)
        {
            await CommitAsync();
        }
    }

    /// <summary>Reads as the worker does, which restarts a task after a retriable error.</summary>
    private async Task ReadAsync(Func<bool> isDone, bool commits = true)
    {
        for (var watch = Stopwatch.StartNew(); !isDone();)
        {
            try
            {
                if (watch.Elapsed > Timeout || !await ReadBatchAsync(Timeout))
                {
                    RequireNone(Missing, $"The stream ended, or {Timeout.TotalSeconds} s passed, without these items");
                }

                await (commits ? CommitAsync() : Task.CompletedTask);
            }
            catch (RetriableConnectException)
            {
                await CrashAsync();
                await Task.Delay(PollInterval);
            }
        }
    }

    /// <summary>Returns false if the stream has ended, or no batch arrived in time.</summary>
    private async Task<bool> ReadBatchAsync(TimeSpan timeout)
    {
        if (!await source.WaitForBatchAsync(timeout) || await source.ReadBatchAsync() is not { } batch)
        {
            return false;
        }

        received.AddRange(batch.Records.Select(IdOf).OfType<int>());
        positions.Add((batch.Positions, JsonSerializer.Serialize(batch.Positions)));
        return true;
    }

    private Task CommitAsync()
    {
        committedCount = received.Count;
        return source.CommitAsync();
    }
}
