using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Runtime;

/// <summary>Reaches a source's running task, on any worker. See <see cref="IVerifiableSource"/>.</summary>
internal interface IRunningSource
{
    /// <exception cref="TimeoutException">The task is not running, or is too far behind.</exception>
    Task<long> CatchUpAsync(CancellationToken cancellation);

    Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellation);

    Task ReportEqualAsync(string? table, long mark, CancellationToken cancellation);
}

/// <summary>A request to compare a source's tables with their topics and copies.</summary>
internal sealed class VerifyJob
{
    public required ConnectorSetup Source { get; init; }

    public required IReadOnlyList<ConnectorSetup> Sinks { get; init; }

    /// <summary>Gets the tables to compare, or none for all.</summary>
    public required IReadOnlyList<string> Tables { get; init; }

    public required IReadOnlyList<string> IgnoredColumns { get; init; }

    public required bool Repairs { get; init; }

    /// <summary>Gets how many differences are listed for each topic and copy. All are counted and repaired.</summary>
    public required int MaxListed { get; init; }

    /// <summary>Gets how long to wait for a connector to catch up.</summary>
    public required int WaitMs { get; init; }

    public required ClientAccess Caller { get; init; }

    /// <summary>Gets the check that the caller may read a topic, which comes before anything about its table is reported.</summary>
    public required Action<string> DemandRead { get; init; }

    public required IRunningSource Task { get; init; }

    /// <summary>Gets the test for whether a connector is paused, stopped or has failed, so that waiting for it is useless.</summary>
    public required Func<string, bool> IsHalted { get; init; }

    public required SpillSpace Space { get; init; }

    /// <summary>Gets the receiver of the events in docs/connectors/verify.md.</summary>
    public required Func<JsonObject, ValueTask> ReportAsync { get; init; }

    public string Activity { get; private set; } = "Connecting";

    /// <summary>Gets or sets the rows that the activity has read.</summary>
    public long Rows { get; set; }

    public long? EstimatedRows { get; private set; }

    public void Begin(string activity, long? estimatedRows = null)
    {
        Activity = activity;
        Rows = 0;
        EstimatedRows = estimatedRows;
    }
}
