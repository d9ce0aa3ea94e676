using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Engine;
using ActorBroker.Model.Metrics;
using Akka.Actor;

namespace ActorBroker.Node.Metrics;

/// <summary>How busy the parts of the node are: what waits in their mailboxes, and how long a message takes to be answered. Looked up and tried only when somebody asks.</summary>
internal sealed class ActorMetrics
{
    public const string MeterName = "ActorBroker.Actors";

    private static readonly TimeSpan LookupLifetime = TimeSpan.FromSeconds(1);

    private readonly ActorSystem system;
    private readonly IActorRef node;

    /// <summary>By part: since when the question is under way, or how long the last one took.</summary>
    private readonly ConcurrentDictionary<string, Trial> trials = new();
    private IReadOnlyList<MailboxLoad> loads = [];
    private long lookedAt;

    public ActorMetrics(NodeMeters meters, ActorSystem system, IActorRef node)
    {
        this.system = system;
        this.node = node;
        var meter = meters.Create(MeterName);
        Of("actorbroker.actors", static load => load.Actors, "{actor}", "Actors, by node component (part)");
        Of("actorbroker.actors.messages.waiting", static load => load.Waiting, "{message}",
            "Messages in the mailboxes of all actors, by node component (part)");
        Of("actorbroker.actors.messages.waiting.longest", static load => load.Longest, "{message}",
            "Messages in the fullest mailbox, by node component (part)");
        meter.CreateObservableGauge(
            "actorbroker.actors.answer.time", Answers, "s",
            "Response time of a node component (part) to a probe message, including the wait in its mailbox");

        void Of(string name, Func<MailboxLoad, int> value, string unit, string description) =>
            meter.CreateObservableGauge(name, () => Loads().Select(load => new Measurement<int>(value(load), new KeyValuePair<string, object?>("part", load.Part))), unit, description);
    }

    private sealed record Trial(long StartedAt, Task<ActorIdentity> Answer)
    {
        public TimeSpan Took { get; set; }
    }

    private IReadOnlyList<MailboxLoad> Loads()
    {
        if (lookedAt == 0 || Stopwatch.GetElapsedTime(lookedAt) > LookupLifetime)
        {
            (loads, lookedAt) = (MailboxLoad.Of(system, node), Stopwatch.GetTimestamp());
        }

        return loads;
    }

    /// <summary>What the last questions took, or have taken until now; then asks again.</summary>
    private IEnumerable<Measurement<double>> Answers()
    {
        foreach (var (name, _, _, _) in Loads())
        {
            var last = trials.GetValueOrDefault(name);
            if (last is not null)
            {
                var took = last.Answer.IsCompleted ? last.Took : Stopwatch.GetElapsedTime(last.StartedAt);
                yield return new Measurement<double>(took.TotalSeconds, new KeyValuePair<string, object?>("part", name));
            }

            if (last is null || last.Answer.IsCompleted)
            {
                trials[name] = Ask(name);
            }
        }
    }

    private Trial Ask(string part)
    {
        var began = Stopwatch.GetTimestamp();
        var trial = new Trial(began, system.ActorSelection(node.Path / part).Ask<ActorIdentity>(new Identify(null), TimeSpan.FromMinutes(1)));
        trial.Answer.ContinueWith(_ => trial.Took = Stopwatch.GetElapsedTime(began), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return trial;
    }
}
