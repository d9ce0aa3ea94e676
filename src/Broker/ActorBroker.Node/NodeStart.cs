using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Server.Configs;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Node;

/// <summary>What the parts of a node are started with.</summary>
/// <param name="Node">The parts' parent.</param>
/// <param name="Links">To the other nodes; null on a node alone.</param>
/// <param name="Meters">Where the parts show their figures.</param>
/// <param name="Stop">The node is to stop, or its actors have ended: nobody answers any more.</param>
internal sealed record NodeStart(
    ActorSystem System, IActorRef Node, BrokerOptions Options, LogManager Logs, StorageMetrics Metrics, Clocks Clocks, NodeLinks? Links, NodeMeters Meters, CancellationToken Stop)
{
    /// <summary>For what somebody waits for.</summary>
    public TimeProvider Time => Clocks.Waits;

    /// <summary>Of the node's loggers; null where they are fixed.</summary>
    public LogLevels? LogLevels { get; init; }

    public ISchemaValidator? SchemaValidator { get; init; }

    /// <summary>A part starts within milliseconds: when it takes so long, the process is broken.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>Starts one more part under the node's supervision.</summary>
    /// <exception cref="IOException">The node's actors do not answer: only a new process helps.</exception>
    /// <exception cref="OperationCanceledException"><see cref="Stop"/>: as when the cluster removes the node that is just starting.</exception>
    public async Task<IActorRef> StartPart(Props props, string name)
    {
        try
        {
            return await Node.Ask<IActorRef>(new NodeActor.Start(props, name), Limit, Stop).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            throw new IOException($"the node component '{name}' failed to start within {Limit.TotalSeconds} s");
        }
    }
}
