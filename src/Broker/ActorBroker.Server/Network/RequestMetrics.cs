using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using ActorBroker.Model.Metrics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Network;

/// <summary>Requests by their API: how many, how long in which phase, with which errors. Under the names that Kafka's RequestMetrics have.</summary>
internal sealed class RequestMetrics
{
    /// <summary>Kafka also tells fetches of consumers from those of followers, of which there are none here.</summary>
    private const string FetchConsumer = "FetchConsumer";

    private readonly OfApi?[] apis = new OfApi?[1 + (int)PrivateApis.MaxKey];
    private readonly ConcurrentDictionary<(ApiKey Api, ErrorCode Error), Tally> errors = new();
    private readonly RequestTraces? traces;

    /// <param name="tracedShare">The part of the requests that is traced, from 0 to 1.</param>
    public RequestMetrics(Meter meter, double tracedShare)
    {
        traces = tracedShare > 0 ? new RequestTraces(tracedShare) : null;
        meter.CreateObservableCounter("kafka.network.requestmetrics.requests", Requests, description: "Requests, by API (request) and version");
        meter.CreateObservableCounter(
            "kafka.network.requestmetrics.errors",
            () => errors.Select(static entry => new Measurement<long>(
                entry.Value.Total, new("request", entry.Key.Api.DisplayName()),
                new KeyValuePair<string, object?>("error", KafkaNameOf(entry.Key.Error)))),
            description: "Error responses, by API (request) and error; for produce and fetch requests, partitions with an error");
        Phase("kafka.network.requestmetrics.requestqueuetimems",
            "Milliseconds that requests waited behind earlier requests on their connection, by API", static api => api.Queue);
        Phase("kafka.network.requestmetrics.localtimems", "Milliseconds that this node spent processing requests, by API",
            static api => api.Local);
        Phase("kafka.network.requestmetrics.remotetimems", "Milliseconds that requests waited for other nodes or for records, by API",
            static api => api.Remote);
        Phase("kafka.network.requestmetrics.responsequeuetimems", "Milliseconds that responses waited behind earlier responses, by API",
            static api => api.ResponseQueue);
        Phase("kafka.network.requestmetrics.responsesendtimems", "Milliseconds spent sending responses, by API", static api => api.Send);
        Phase("kafka.network.requestmetrics.totaltimems", "Milliseconds from receiving a complete request to sending its response, by API",
            static api => api.Total);
        Phase("kafka.network.requestmetrics.throttletimems", "Milliseconds that clients were throttled, by API",
            static api => api.Throttle);

        void Phase(string name, string description, Func<OfApi, Durations> of) =>
            meter.CreateDurations(name, description, () => Named().Select(api => new TaggedDurations(of(api.Figures), new KeyValuePair<string, object?>("request", api.Name))));
    }

    /// <summary>A request begins.</summary>
    public RequestTimes Begin(long receivedAt) => new(this, receivedAt, traces?.Choose());

    public void Add(RequestContext context, in RequestPhases phases, RequestTrace? trace)
    {
        var figures = apis[(int)context.ApiKey] ?? Interlocked.CompareExchange(ref apis[(int)context.ApiKey], new OfApi(), null) ?? apis[(int)context.ApiKey]!;
        figures.Versions.Add(Math.Clamp((int)context.ApiVersion, 0, OfApi.MaxVersion), 1);
        figures.Queue.Add(phases.Received, phases.Started);
        figures.Local.Add(phases.Started, phases.LocalUntil);
        figures.Remote.Add(phases.LocalUntil, phases.Answered);
        figures.ResponseQueue.Add(phases.Answered, phases.Sending);
        figures.Send.Add(phases.Sending, phases.Sent);
        figures.Total.Add(phases.Received, phases.Sent);
        if (context.ThrottleTimeMs > 0)
        {
            figures.Throttle.AddMs(context.ThrottleTimeMs);
        }

        if (trace is not null)
        {
            RequestTraces.Write(context, phases, trace);
        }
    }

    public void CountErrors(ApiKey api, IApiResponse response)
    {
        switch (response)
        {
            case ProduceResponse produced:
                foreach (var topic in produced.Responses)
                {
                    foreach (var partition in topic.PartitionResponses)
                    {
                        Count(api, partition.ErrorCode);
                    }
                }

                break;
            case FetchResponse fetched:
                Count(api, fetched.ErrorCode);
                foreach (var topic in fetched.Responses)
                {
                    foreach (var partition in topic.Partitions)
                    {
                        Count(api, partition.ErrorCode);
                    }
                }

                break;
            case IErrorResponse one:
                Count(api, one.ErrorCode);
                break;
        }
    }

    /// <summary>As <c>NOT_LEADER_OR_FOLLOWER</c>.</summary>
    internal static string KafkaNameOf(ErrorCode error)
    {
        var name = new StringBuilder();
        foreach (var letter in error.ToString())
        {
            name.Append(char.IsUpper(letter) && name.Length > 0 ? "_" : "").Append(char.ToUpperInvariant(letter));
        }

        return name.ToString();
    }

    private void Count(ApiKey api, ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            errors.GetOrAdd((api, error), static _ => new Tally()).Add(1);
        }
    }

    private IEnumerable<(string Name, OfApi Figures)> Named()
    {
        for (var api = 0; api < apis.Length; api++)
        {
            if (apis[api] is { } figures)
            {
                yield return (((ApiKey)api).DisplayName(), figures);
                if ((ApiKey)api == ApiKey.Fetch)
                {
                    yield return (FetchConsumer, figures);
                }
            }
        }
    }

    private IEnumerable<Measurement<long>> Requests()
    {
        foreach (var (name, figures) in Named())
        {
            for (var version = 0; version <= OfApi.MaxVersion; version++)
            {
                if (figures.Versions[version] is > 0 and var count)
                {
                    yield return new Measurement<long>(count, new("request", name), new KeyValuePair<string, object?>("version", version));
                }
            }
        }
    }

    private sealed class OfApi
    {
        /// <summary>Above all that there are; later ones would be counted together.</summary>
        public const int MaxVersion = 31;

        public TallySet Versions { get; } = new(MaxVersion + 1);

        public Durations Queue { get; } = new();

        public Durations Local { get; } = new();

        public Durations Remote { get; } = new();

        public Durations ResponseQueue { get; } = new();

        public Durations Send { get; } = new();

        public Durations Total { get; } = new();

        public Durations Throttle { get; } = new();
    }
}
