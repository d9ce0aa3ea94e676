using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Metadata;

namespace ActorBroker.Mirroring.Following;

/// <summary>One link's periodic passes on this node, and their warnings.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and stopping disposes the token source.")]
internal sealed class LinkFollower(MirroringContext context, string name)
{
    private const int MaxWarningsPerActivity = 100;

    private readonly ConcurrentDictionary<string, string[]> warnings = new();
    private readonly SemaphoreSlim copying = new(1);
    private (ClusterLink Link, CancellationTokenSource Stop, Task Done)? running;

    public CopiedGroups Copied { get; } = new();

    public IEnumerable<string> Warnings => warnings.Values.SelectMany(static messages => messages).Order(StringComparer.Ordinal);

    /// <summary>Runs the passes for a revision of the link, or stops them for null. Calls must not overlap.</summary>
    public async Task FollowAsync(ClusterLink? link)
    {
        if (running is var (current, stop, done) && current != link)
        {
            running = null;
            await stop.CancelAsync().ConfigureAwait(false);
            await done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
            warnings.Clear();
        }

        if (running is null && link is not null)
        {
            // The loops are independent, so that slow topic creation does not delay offsets.
            var source = new CancellationTokenSource();
            running = (link, source, Task.WhenAll(
                RepeatAsync(
                    link, "follow the source's topics", static (session, token) => SyncTopicsAsync(session, null, token), source.Token),
                RepeatAsync(link, "copy group offsets", CopyPeriodicallyAsync, source.Token)));
        }
    }

    /// <summary>Follows topics, partitions, settings and ACLs once, and returns the warnings.</summary>
    /// <param name="isPromoted">Selects the local topics for which a failure that can lose records throws; null for none.</param>
    public static async Task<IReadOnlyList<string>> SyncTopicsAsync(
        FollowingSession session, Func<string, bool>? isPromoted, CancellationToken cancellation)
    {
        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        var topics = new MirrorTopicSync(session);
        var warnings = await topics.SyncAsync(source, cancellation).ConfigureAwait(false);
        return topics.Blockers.Find(blocker => isPromoted?.Invoke(blocker.Topic) == true).Warning is { } blocking
            ? throw new Client.KafkaException(Protocol.ErrorCode.InvalidConfig, blocking)
            : [.. warnings, .. await MirrorAclSync.SyncAsync(session, cancellation).ConfigureAwait(false)];
    }

    /// <summary>Runs one pass at a time, so that an older pass cannot overwrite the offsets of a switch.</summary>
    public async Task<OffsetCopyReport> CopyOffsetsAsync(MirrorOffsetCopy copy, CancellationToken cancellation)
    {
        await copying.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await copy.RunAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            copying.Release();
        }
    }

    /// <summary>Replaces the warnings of an activity, and logs the new ones.</summary>
    public void Report(string activity, IReadOnlyList<string> messages)
    {
        string[] shown = messages.Count > MaxWarningsPerActivity
            ? [.. messages.Take(MaxWarningsPerActivity), $"{messages.Count - MaxWarningsPerActivity} more warning(s) are not shown."]
            : [.. messages];
        foreach (var message in shown.Except(warnings.GetValueOrDefault(activity, [])))
        {
            FollowingTrace.Warned(context.Log, name, message);
        }

        warnings[activity] = shown;
    }

    private async Task<IReadOnlyList<string>> CopyPeriodicallyAsync(FollowingSession session, CancellationToken cancellation) =>
        (await CopyOffsetsAsync(new MirrorOffsetCopy(session, Copied, null), cancellation).ConfigureAwait(false)).Skipped;

    private async Task RepeatAsync(
        ClusterLink link, string activity, Func<FollowingSession, CancellationToken, Task<IReadOnlyList<string>>> pass,
        CancellationToken stopping)
    {
        FollowingSession? session = null;
        try
        {
            while (true)
            {
                try
                {
                    session ??= new FollowingSession(context, link);
                    Report(activity, await pass(session, stopping).ConfigureAwait(false));
                }
                catch (Exception error) when (!stopping.IsCancellationRequested)
                {
                    Report(activity, [$"Failed to {activity}; retrying: {error.Message}"]);
                }

                await Task.Delay(TimeSpan.FromMilliseconds(context.Options.SyncIntervalMs), context.Time, stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            session?.Dispose();
        }
    }
}
