using ActorBroker.Client;
using ActorBroker.Connect.Store;
using ActorBroker.Http;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Commands;

/// <summary>This node's replay of the command topic. Only a committed record changes the state. This class is thread-safe.</summary>
internal sealed class SqlCommandLog(ServiceContext context, ILogger logger)
{
    private const int RetryMs = 50;

    private static readonly TimeSpan DiscoveryInterval = TimeSpan.FromSeconds(1);

    private readonly string topic = context.Options.Sql.CommandTopic;
    private readonly TaskCompletionSource<TopicFollower> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SqlLogState state = new();
    private volatile bool isLoaded;

    public SqlServiceTopics Topics { get; } = new(context);

    public SqlLogState State => state;

    public ChangeSignal Changed { get; } = new();

    /// <summary>Gets a task that completes when the topic exists.</summary>
    public Task Opened => opened.Task;

    /// <summary>Gets whether the replay has reached the end of the topic at least once.</summary>
    public bool IsLoaded => isLoaded;

    public string? Problem => Topics.Find(topic) is { Leader: < 0 } ? $"{topic} has no leader" : null;

    /// <exception cref="IOException">The topic was deleted.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!TryOpen())
        {
            await Task.WhenAny(Opened, Task.Delay(DiscoveryInterval, stopping)).Unwrap();
        }

        var draft = state;
        await (await opened.Task).RunAsync(record => draft = Apply(draft, record), Publish, stopping);

        void Publish(long position)
        {
            state = draft with { Position = position };
            Changed.Raise();
        }
    }

    /// <summary>Waits until the state includes every command that was acknowledged before the call.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (TryOpen())
        {
            await (await opened.Task).CatchUpAsync(cancellation);
            isLoaded = true;
        }
    }

    /// <summary>Waits until the state includes the command at an offset.</summary>
    public async Task ReachAsync(long offset, CancellationToken cancellation)
    {
        while (offset >= 0 && !TryOpen())
        {
            await Task.Delay(RetryMs, cancellation);
        }

        await Changed.UntilAsync(() => state.Position > offset, cancellation);
    }

    /// <summary>Appends an entry that was validated against a state. Returns null if another command came first.</summary>
    public async Task<SqlCommandResult?> TryAppendAsync(SqlLogState basis, SqlLogEntry entry, CancellationToken cancellation)
    {
        // A record that the replay would skip must fail here.
        var bytes = entry.ToBytes();
        _ = basis.Apply(SqlLogEntry.Parse(bytes), basis.Position);
        var batch = SqlServiceTopics.Encode(bytes);
        await Topics.PrepareCommandTopicAsync(cancellation);
        TryOpen();
        var follower = await opened.Task.WaitAsync(cancellation);
        for (var backoffMs = 0; state.Position == basis.Position; backoffMs = RetryMs)
        {
            await Task.Delay(backoffMs, cancellation);
            await Topics.TryAppendAsync(follower.TopicId, basis.Position, batch, cancellation);
            await CatchUpAsync(cancellation);
        }

        return state.History.FindLast(written => written.WriteId == entry.WriteId).Result;
    }

    private bool TryOpen()
    {
        if (!Opened.IsCompleted && Topics.Find(topic) is { } found)
        {
            opened.TrySetResult(new TopicFollower(context, topic, found with { PartitionCount = 1 }) { ClientId = SqlPeers.ClientId });
        }

        return Opened.IsCompleted;
    }

    private SqlLogState Apply(SqlLogState draft, ConsumeResult record)
    {
        try
        {
            return draft.Apply(SqlLogEntry.Parse(record.Value.GetValueOrDefault().Span), record.Offset);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            SqlServiceTrace.CommandSkipped(logger, record.Offset, topic, error.Message);
            return draft with { Skipped = draft.Skipped + 1 };
        }
    }
}
