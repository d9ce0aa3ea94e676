using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>The engine's end of its exchange with one <see cref="SessionShare"/>. It runs in the engine's actor.</summary>
/// <remarks>Records, positions and responses reach the share in the order in which the engine has seen them.</remarks>
internal sealed class ShareLink
{
    /// <summary>The size of the records after which the share must confirm. The tail waits if it is two such steps ahead.</summary>
    private const int StepBytes = 2 << 20;

    private readonly EngineParts engine;

    /// <summary>The connections that have or claim a session, and whether each has an unanswered request.</summary>
    private readonly Dictionary<long, bool> connections = [];
    private readonly Dictionary<long, UpdateSession> releases = [];
    private List<SessionWrite>? written;
    private TailPositions? sentTail;
    private long stepBytes;
    private Task lastStep = Task.CompletedTask;

    /// <param name="shares">The number of the node's shares.</param>
    public ShareLink(EngineParts engine, IActorHost actors, int shares, bool isInEngine)
    {
        IsInEngine = isInEngine;
        this.engine = engine;
        Share = new(engine, this, actors, shares);
    }

    /// <summary>Gets whether the share runs in the engine's actor.</summary>
    public bool IsInEngine { get; }

    /// <summary>Gets the share, which may be used only in its own mailbox.</summary>
    public SessionShare Share { get; }

    /// <summary>Gets a task that completes when the share can take more records.</summary>
    public Task CaughtUp { get; private set; } = Task.CompletedTask;

    /// <summary>Runs a function in the share.</summary>
    public Task<T> AskAsync<T>(Func<SessionShare, T> ask) => Share.Mailbox.AskAsync(engine.Mailbox, () => Task.FromResult(ask(Share)));

    public async Task<ConnectionMessage> CallAsync(ConnectionMessage request)
    {
        var number = request.Connection;
        connections[number] = true;
        var response = await engine.Coordinator.CallAsync(request);
        EndCall(number);
        return response;
    }

    /// <summary>Stores the progress of a session in the engine's actor. It uses no tasks, since every delivery can cause a call.</summary>
    public void Update(UpdateSession update, SessionJournal journal)
    {
        connections[update.Connection] = true;
        engine.Coordinator.Call(update, response => Share.Mailbox.Post(() =>
        {
            EndCall(response.Connection);
            journal.OnUpdated(response);
        }));
    }

    /// <summary>Stores the end of a connection, unless it has no session.</summary>
    public void Release(UpdateSession end)
    {
        if (!connections.TryGetValue(end.Connection, out var isCalling))
        {
            return;
        }

        if (isCalling)
        {
            releases[end.Connection] = end;
        }
        else
        {
            engine.Context.Run(CallAsync(end));
        }
    }

    /// <summary>Passes on a message of the coordinator if the connection is in this share.</summary>
    public void Notify(long number, NodeMessage message)
    {
        if (connections.ContainsKey(number))
        {
            Share.Mailbox.Post(() => Share.Notify(number, message));
        }
    }

    /// <summary>Returns a new intent for each write; null if its earlier intent shows that it is already in the log.</summary>
    /// <exception cref="IOException">The cluster is unavailable.</exception>
    public async Task<List<WriteIntent?>> PrepareAsync(List<(SessionWrite Write, WriteIntent? Earlier)> requests)
    {
        List<WriteIntent?> intents = [];
        foreach (var (write, earlier) in requests)
        {
            var isStored = earlier is not null && await engine.Store.WasWrittenAsync(earlier);
            intents.Add(isStored ? null : await WriterOf(write).PrepareAsync());
        }

        return intents;
    }

    public void Write(List<SessionWrite> writes)
    {
        foreach (var write in writes)
        {
            write.Link = this;
            write.GetChain(engine).Add(write, WriterOf(write));
        }
    }

    public void OnWritten(SessionWrite write)
    {
        write.GetChain(engine).OnCompleted(write);
        (written ??= []).Add(write);
    }

    /// <summary>Sends the block that the tail has just passed. A share without sessions does not need it.</summary>
    public void Forward(int stream, LogBlock block, long bytes)
    {
        if (connections.Count == 0)
        {
            return;
        }

        var after = sentTail = engine.Store.Tail.View;
        Share.Mailbox.Post(() => Share.Apply(stream, block, after));
        stepBytes += bytes;
        if (stepBytes >= Math.Min(StepBytes, engine.Context.Options.CacheBytes))
        {
            stepBytes = 0;
            CaughtUp = lastStep;
            lastStep = AskAsync(static _ => true);
        }
    }

    public void Tick(bool isCutOff)
    {
        var hasTopics = engine.Coordinator.HasTopics;
        Share.Mailbox.Post(() => Share.Tick(hasTopics, isCutOff));
    }

    public void EndTurn()
    {
        if (connections.Count > 0)
        {
            SendTail();
        }

        if (written is { } batch)
        {
            written = null;
            Share.Mailbox.Post(() => batch.ForEach(static write => write.Return()));
        }
    }

    private void EndCall(long number)
    {
        SendTail();
        connections[number] = false;
        if (!engine.Coordinator.Holds(number))
        {
            connections.Remove(number);
        }

        if (releases.Remove(number, out var end))
        {
            Release(end);
        }
    }

    private PublishWriter WriterOf(SessionWrite write) =>
        write.Writer ??= engine.Writers.For(write.Message.KafkaTopic, write.Message.TopicBytes.Span);

    private void SendTail()
    {
        if (!ReferenceEquals(sentTail, engine.Store.Tail.View))
        {
            var tail = sentTail = engine.Store.Tail.View;
            Share.Mailbox.Post(() => Share.Tail = tail);
        }
    }
}
