using System.Runtime.CompilerServices;
using ActorBroker.Connect;

namespace Ticker;

public sealed class TickerOptions
{
    [Setting("topic", "The topic to write to.")]
    public required string Topic { get; init; }

    [Setting("interval.ms", "The time between two ticks.", Min = 1)]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>Writes numbered ticks, and continues the numbers after a restart.</summary>
public sealed class TickerSourceConnector : SourceConnector<TickerOptions>
{
    private static readonly ConnectSchema Tick =
        ConnectSchema.Struct(new("number", ConnectSchema.Int64), new("time", ConnectSchema.Timestamp));

    // There is one task, and the stored offset is all that it needs to resume.
    public override bool SupportsExactlyOnce => true;

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var partition = new Dictionary<string, object?> { ["topic"] = Options.Topic };
        var offset = await task.GetOffsetAsync(partition, cancellationToken);
        var number = (long?)offset?["number"] ?? 0;

        using var timer = new PeriodicTimer(Options.Interval, Context.Time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var tick = new ConnectStruct(Tick) { ["number"] = ++number, ["time"] = ConnectInstant.From(Context.Time.GetUtcNow()) };
            yield return new SourceBatch(
                [new ConnectRecord { Topic = Options.Topic, Value = tick }],
                new SourcePosition(partition, new Dictionary<string, object?> { ["number"] = number }));
        }
    }
}
