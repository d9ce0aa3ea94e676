using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <param name="Copy">The first copy that ends after a position; null if there is none.</param>
/// <param name="Copied">The offset below which every waiting message of the stream has a copy.</param>
internal sealed record CopyLocation(MessageCopy? Copy, long Copied);

/// <summary>Reads older records, and replaces those that retention or compaction has removed with their copies.</summary>
/// <param name="locate">Asks the coordinator.</param>
internal sealed class BacklogSource(EngineContext context, IMessageLogs logs, Func<StreamOffset, Task<CopyLocation>> locate)
{
    /// <exception cref="IOException">A topic is unavailable.</exception>
    public async Task<LogBlock> ReadAsync(LogStream stream, long offset)
    {
        var block = offset >= stream.End
            ? new(offset, long.MaxValue, []) { IsGone = true }
            : (await logs.ReadAsync(stream, LogPosition.At(offset), waits: false)).Within(stream);
        return block.HasGaps && context.IsUpgraded ? await FillAsync(stream, block) : block;
    }

    private async Task<LogBlock> FillAsync(LogStream stream, LogBlock block)
    {
        var start = block.Start;
        for (MessageCopy? missing = null; ;)
        {
            var (copy, copied) = await locate(new(stream.Number, start));
            if (start >= copied)
            {
                return block;
            }

            if (copy is null || copy.First > start)
            {
                return block.Slice(start, Math.Min(block.End, copy?.First ?? copied)) with { IsGone = false, IsThinned = true };
            }

            var part = block.Slice(start, Math.Min(block.End, copy.End));
            if (copy == missing)
            {
                return part with { IsGone = true };
            }

            if (await copy.ReadAsync(logs, stream) is { } messages)
            {
                var all = messages.Where(one => one.Position.Offset >= start && one.Position.Offset < part.End)
                    .UnionBy(part.Messages, static one => one.Position).OrderBy(static one => one.Position.Offset);
                return part with { Messages = [.. all], IsGone = false, IsThinned = true };
            }

            // The coordinator may have replaced the copy meanwhile.
            missing = copy;
        }
    }
}
