using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>What the threads of a started application share.</summary>
/// <param name="RequestStop">Stops the instance gracefully, with the error that caused the stop, if any.</param>
/// <param name="Stopping">Cancelled when the threads are to commit and exit.</param>
/// <param name="Aborted">Cancelled when the threads are to exit without waiting for the brokers.</param>
internal sealed record StreamsInstance(
    StreamTopology Topology, StreamsOptions Options, StreamClientSettings Settings, StreamTopics Topics, LocalTaskRegistry Tasks,
    Action<Exception?> RequestStop, CancellationToken Stopping, CancellationToken Aborted)
{
    public ILogger Log { get; } = StreamsTrace.Create(Options);

    public StreamEndpoints Endpoints { get; } = new();

    /// <summary>Gets or sets the group protocol, which is chosen before the threads start.</summary>
    public bool UsesClassicProtocol { get; set; }

    /// <summary>Gets the committed offsets of repartition topics, below which the records have yet to be deleted.</summary>
    public ConcurrentDictionary<TopicPartition, long> PurgeableOffsets { get; } = [];

    public SubtopologyDefinition? GlobalOwnerOf(string store) => FindOwner(Topology.GlobalSubtopologies, store);

    public SubtopologyDefinition? OwnerOf(string store) => FindOwner(Topology.Subtopologies, store);

    public TaskEnvironment CreateEnvironment(ITaskOutput output) =>
        new(Topology, Options, output, () => ClientOptions.UtcNowOf(Options.Connect).ToUnixTimeMilliseconds(), OpenGlobalStore)
        {
            Aborted = Aborted,
        };

    /// <summary>Runs a thread whose failure stops the instance. The returned task never fails.</summary>
    public Task StartThread(string name, Action run) => Blocking.RunOnThread(name, () =>
    {
        try
        {
            run();
        }
        catch (Exception error)
        {
            var cause = error is StreamOutputException ? error.InnerException : error;
            RequestStop(cause is OperationCanceledException && Stopping.IsCancellationRequested ? null : error);
        }
    });

    /// <summary>Logs a transient failure, and waits before the next attempt.</summary>
    public Task BackOffAsync(string operation, Exception error, CancellationToken cancellation)
    {
        StreamsTrace.OperationFailed(Log, operation, error.Message);
        return Task.Delay(Settings.Common.RetryBackoffMaxMs, cancellation);
    }

    private static SubtopologyDefinition? FindOwner(IEnumerable<SubtopologyDefinition> parts, string store) =>
        parts.FirstOrDefault(part => part.Stores.Any(known => known.Name == store));

    private object OpenGlobalStore(string store) => Tasks.Find(new StreamTaskId(GlobalOwnerOf(store)!.Id, 0))!.State!.CreateReader(store);
}
