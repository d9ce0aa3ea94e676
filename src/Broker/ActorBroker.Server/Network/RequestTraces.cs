using System.Diagnostics;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Server.Network;

/// <summary>Makes a span of a part of the requests, with one below it for each of its phases, by the activity source <see cref="SourceName"/>.</summary>
/// <param name="share">The part that is traced, from 0 to 1.</param>
internal sealed class RequestTraces(double share)
{
    public const string SourceName = "ActorBroker.Requests";

    private static readonly ActivitySource Source = new(SourceName);

    /// <summary>Something to collect what is found out about the next request; null when that is not traced.</summary>
    public RequestTrace? Choose() => Random.Shared.NextDouble() < share && Source.HasListeners() ? new RequestTrace() : null;

    /// <summary>The request is over.</summary>
    public static void Write(RequestContext context, in RequestPhases phases, RequestTrace trace)
    {
        var (now, nowTicks) = (DateTimeOffset.UtcNow, Stopwatch.GetTimestamp());
        DateTimeOffset At(long timestamp) => now - Stopwatch.GetElapsedTime(timestamp, nowTicks);

        // Whoever looks at the spans of a thread must not take another's for the parent.
        var outer = Activity.Current;
        Activity.Current = null;
        using (var span = Source.StartActivity(
            ActivityKind.Server, default(ActivityContext), TagsOf(context), trace.Links, At(phases.Received), context.ApiKey.DisplayName()))
        {
            if (span is not null)
            {
                WritePhase("queue", phases.Received, phases.Started);
                WritePhase("local", phases.Started, phases.LocalUntil);
                WritePhase("remote", phases.LocalUntil, phases.Answered);
                WritePhase("response queue", phases.Answered, phases.Sending);
                WritePhase("send", phases.Sending, phases.Sent);
                span.SetEndTime(At(phases.Sent).UtcDateTime);
            }

            void WritePhase(string name, long from, long to)
            {
                using var phase = Source.StartActivity(ActivityKind.Internal, span!.Context, startTime: At(from), name: name);
                phase?.SetEndTime(At(Math.Max(from, to)).UtcDateTime);
            }
        }

        Activity.Current = outer;
    }

    private static KeyValuePair<string, object?>[] TagsOf(RequestContext context) =>
    [
        new("messaging.system", "kafka"),
        new("messaging.client.id", context.ClientId),
        new("kafka.api.version", context.ApiVersion),
        new("kafka.correlation.id", context.CorrelationId),
        new("kafka.listener", context.Connection.Listener.Name),
        new("client.address", context.Connection.Remote.Address.ToString()),
        new("messaging.message.body.size", context.Length),
    ];
}

/// <summary>What is found out about a request that is traced, until it is over.</summary>
internal sealed class RequestTrace
{
    /// <summary>Of one request: who has more has said enough.</summary>
    private const int MostLinks = 32;

    private readonly List<ActivityLink> links = [];

    public IReadOnlyList<ActivityLink> Links => links;

    /// <summary>Links the request with the traces that records name in their headers (W3C Trace Context). On the request's own thread.</summary>
    /// <param name="batches">Validated.</param>
    public void LinkWith(ReadOnlySpan<byte> batches)
    {
        if (!RecordBatchView.TryRead(batches, out var batch, out _) || BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return;
        }

        using (records)
        {
            while (links.Count < MostLinks && records.MoveNext())
            {
                foreach (var header in records.Current.Headers)
                {
                    if (header.Key.SequenceEqual("traceparent"u8) && ActivityContext.TryParse(Encoding.ASCII.GetString(header.Value.Bytes), null, isRemote: true, out var context)
                        && !links.Exists(link => link.Context == context))
                    {
                        links.Add(new ActivityLink(context));
                    }
                }
            }
        }
    }
}
