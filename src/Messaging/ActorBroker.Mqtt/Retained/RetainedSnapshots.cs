using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Retained;

/// <summary>Loads the retained topic at the start, and keeps it up to date while this node leads it.</summary>
internal sealed class RetainedSnapshots(EngineContext context, IMqttCluster cluster, MessageTail tail, RetainedMessages retained)
{
    private const int IntervalMs = 1000;
    private const int IdleIntervalMs = 10_000;
    private const int RetryMs = 200;
    private const int BatchBytes = 1 << 20;

    /// <summary>Gets why the last read or write has failed; null if it has not.</summary>
    public string? Problem { get; private set; }

    private string Topic => context.Options.RetainedTopic;

    public async Task RunAsync()
    {
        while (!tail.IsStarted)
        {
            try
            {
                var stored = await cluster.ReadAsync(Topic);
                var marks = retained.DecodeMarks(stored);
                retained.Load(stored);
                tail.Start(stream => FindPosition(marks, stream));
            }
            catch (IOException error)
            {
                Problem = $"failed to read the retained messages from {Topic}: {error.Message}";
                await context.DelayAsync(RetryMs);
            }
        }

        for (Problem = null; ; await context.DelayAsync(IntervalMs))
        {
            try
            {
                await (cluster.TryLead(Topic) is { } log ? KeepAsync(log) : Task.CompletedTask);
                Problem = null;
            }
            catch (IOException error)
            {
                Problem = $"failed to store the retained messages in {Topic}: {error.Message}";
                MqttTrace.Resigned(context.Logger, Topic, error.Message);
            }

            retained.Changed = null;
        }
    }

    /// <summary>The index matters, because a stream and its successor can have the same start after a truncation.</summary>
    private static LogPosition? FindPosition(RetainedMark[] marks, LogStream stream) =>
        marks.ElementAtOrDefault(stream.Number) is { } mark && mark with { Epoch = null } == RetainedMessages.MarkOf(stream, mark.Offset)
            ? new(stream.TopicId, mark.Epoch ?? LogPosition.NoEpoch, mark.Offset)
            : null;

    private async Task KeepAsync(IStateLog log)
    {
        var stored = await log.LoadAsync();
        var marks = retained.DecodeMarks(stored);

        // Values from before the stored offsets must never replace later ones.
        await tail.SyncAsync();
        await context.UntilAsync(() => !log.IsLeader || (tail.Streams.Count > 0 && tail.Streams.All(stream =>
            !(tail.PositionOf(stream.Number) < FindPosition(marks, stream)?.Offset)
                || tail.PositionOf(stream.Number) >= stream.End)));
        retained.Changed =
        [
            .. stored.Where(one => one.Key != RetainedMessages.MarksKey && retained.Find(one.Key) is var known
                && (known is null || known.Position != retained.Decode(one.Key, one.Value)?.At)).Select(static one => one.Key),
            .. retained.All.Select(static message => message.Topic).Where(topic => !stored.ContainsKey(topic)),
        ];
        stored.Clear();
        for (var (written, writtenMs) = (default(long[]), 0L); log.IsLeader; await context.DelayAsync(IntervalMs))
        {
            if (retained.Changed.Count > 0 || (tail.Snapshot() != written && context.UptimeMs - writtenMs >= IdleIntervalMs))
            {
                (written, writtenMs) = (tail.Snapshot(), context.UptimeMs);
                await WriteAsync(log, written);
                Problem = null;
            }
        }
    }

    private async Task WriteAsync(IStateLog log, long[] positions)
    {
        var (topics, changes) = (retained.Changed!, new StateChanges());
        RetainedMark[] marks = [.. tail.Streams.Zip(positions, (stream, offset) =>
            RetainedMessages.MarkOf(stream, offset) with { Epoch = tail.Marks.GetValueOrDefault(stream.Number)?.Epoch })];
        retained.Changed = [];
        foreach (var topic in topics)
        {
            if (retained.Find(topic) is { } message)
            {
                changes.Put(topic, SavedMessage.Of(message), MqttJson.Default.SavedMessage);
            }
            else
            {
                changes.Delete(topic);
            }

            if (changes.Bytes >= BatchBytes)
            {
                await log.AppendAsync(changes.Records);
                changes = new();
            }
        }

        changes.Put(RetainedMessages.MarksKey, marks, MqttJson.Default.RetainedMarkArray);
        await log.AppendAsync(changes.Records);
    }
}
