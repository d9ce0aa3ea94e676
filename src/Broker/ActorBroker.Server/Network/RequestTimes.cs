using System.Diagnostics;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Network;

/// <summary>When what happened to a request, in <see cref="Stopwatch"/> time. There is one only when somebody collects metrics or traces.</summary>
/// <param name="receivedAt">The last bytes of the request were there.</param>
/// <param name="trace">Null unless the request is one of those that are traced.</param>
internal sealed class RequestTimes(RequestMetrics metrics, long receivedAt, RequestTrace? trace)
{
    /// <summary>The end of what this node alone does; 0 while it is not known, and for ever when the answer comes first.</summary>
    private long localUntil;
    private long answeredAt;
    private bool isLocalUntilWritten;

    public RequestTrace? Trace => trace;

    /// <summary>The request's records go to replicas: the time until they are in this node's logs is its own, whatever thread writes them.</summary>
    public void AwaitWrite() => isLocalUntilWritten = true;

    /// <summary>Records of the request are in the log here, and wait for others.</summary>
    public void EndWrite() => Volatile.Write(ref localUntil, Stopwatch.GetTimestamp());

    /// <summary>The handler has returned.</summary>
    public void EndHandling()
    {
        if (!isLocalUntilWritten)
        {
            EndWrite();
        }
    }

    /// <summary>The answer is there, and waits for its turn on the wire.</summary>
    public void Answer() => Volatile.Write(ref answeredAt, Stopwatch.GetTimestamp());

    /// <summary>What goes wrong is counted.</summary>
    public void Note(ApiKey api, IApiResponse response) => metrics.CountErrors(api, response);

    /// <summary>The answer is sent, or the request had none.</summary>
    /// <param name="sendingSince">When it was its turn.</param>
    public void End(RequestContext context, long sendingSince)
    {
        var answered = Volatile.Read(ref answeredAt);
        var local = Volatile.Read(ref localUntil) is > 0 and var until && until < answered ? until : answered;
        metrics.Add(context, new RequestPhases(receivedAt, context.StartedAt, local, answered, sendingSince, Stopwatch.GetTimestamp()), trace);
    }
}

/// <summary>The five phases of a request, as Kafka has them, by the moments between them in <see cref="Stopwatch"/> time.</summary>
/// <param name="Received">From here it waits for requests of its connection before it.</param>
/// <param name="Started">From here this node works on it.</param>
/// <param name="LocalUntil">From here it waits for other nodes, or for records to come.</param>
/// <param name="Answered">From here its answer waits for those before it.</param>
/// <param name="Sending">From here its answer is sent.</param>
internal readonly record struct RequestPhases(long Received, long Started, long LocalUntil, long Answered, long Sending, long Sent);
