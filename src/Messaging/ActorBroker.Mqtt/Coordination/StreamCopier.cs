using ActorBroker.Model;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Copies one stream's waiting messages, and sweeps the copies for those that no session needs any more.</summary>
internal sealed class StreamCopier(CoordinatorParts parts, int number, Func<MqttMessage, bool> isWaiting)
{
    private const int CopyBytes = 512 << 10;
    private const int MaxRemovals = 1000;
    private const int MaxMerged = 32;
    private const int MinMerged = 4;
    private const int SweepStepsPerRound = 16;
    private const int SweepPauseMs = 10_000;

    /// <summary>The average rate at which sweeps read the copies.</summary>
    private const int SweepBytesPerMs = 1000;

    private bool isRunning;
    private long trimmedVersion = -1;
    private long sweptVersion = -1;
    private long sweepDueMs;

    /// <summary>The offset at which the sweep continues; null between two sweeps.</summary>
    private long? sweepOffset;

    public string? Problem { get; private set; }

    private LogStream Stream => parts.Store.Tail.Streams[number];

    private CopyDirectory Copies => parts.Copies;

    /// <inheritdoc cref="RunAsync"/>
    public bool HasWork(long end, long version) => !isRunning && (end > Copies.EndOf(number) || Problem is not null
        || (Copies.From(new(number, 0)).Any() && (version != trimmedVersion || sweepOffset is not null || IsSweepDue(version))));

    /// <param name="span">A range that covers all waiting messages below the end.</param>
    /// <param name="end">The offset up to which the messages are copied.</param>
    /// <param name="version">A number that changes when sessions may have finished messages.</param>
    public async Task RunAsync((long First, long End) span, long end, long version)
    {
        isRunning = true;
        trimmedVersion = version;
        try
        {
            if (Copies.From(new(number, 0)).TakeWhile(copy => copy.End <= span.First).Take(MaxRemovals).ToList() is [_, ..] finished)
            {
                await parts.Writer.DecideAsync(() => Copies.Replace(finished));
            }

            await CopyAsync(Math.Max(span.First, Copies.EndOf(number)), Math.Min(span.End, end));
            if (end > Copies.EndOf(number))
            {
                await parts.Writer.DecideAsync(() => Copies.Advance(number, end));
            }

            await SweepAsync(version);
            Problem = null;
        }
        catch (IOException error)
        {
            Problem = $"the retention of {Stream.ToPartition()} is paused, because its waiting messages cannot be copied to "
                + $"{parts.Context.Options.WaitingTopic}: {error.Message}";
        }

        isRunning = false;
    }

    private bool IsSweepDue(long version) => version != sweptVersion && sweepDueMs <= parts.Context.UptimeMs;

    private async Task CopyAsync(long first, long end)
    {
        while (first < end)
        {
            var (copy, next) = await CopyNextAsync(first, end);
            await parts.Writer.DecideAsync(() =>
            {
                Copies.Replace([], copy);
                Copies.Advance(number, next);
            });
            first = next;
        }
    }

    /// <summary>Copies the start of a range, and returns where that ends. The copy is null if no message waits there.</summary>
    private async Task<(MessageCopy? Copy, long End)> CopyNextAsync(long first, long end)
    {
        List<MqttMessage> messages = [];
        var offset = first;
        for (var bytes = 0L; offset < end && bytes < CopyBytes;)
        {
            var block = await ReadAsync(offset);
            if (block.IsGone && offset > first)
            {
                break;
            }

            offset = Math.Min(end, block.End);
            if (block.IsGone)
            {
                return (Lost(first, offset), offset);
            }

            foreach (var message in block.Slice(block.Start, offset).Messages.Where(isWaiting))
            {
                bytes += message.Size;
                if (bytes > CopyBytes && messages is not [])
                {
                    offset = message.Position.Offset;
                    break;
                }

                messages.Add(message.Detach());
            }
        }

        return (await WriteAsync(messages), offset);
    }

    private async Task<LogBlock> ReadAsync(long offset)
    {
        var block = offset >= Stream.End ? null : await parts.Store.Logs.ReadAsync(Stream, LogPosition.At(offset), waits: false);
        return block is null || offset >= Stream.End ? new(offset, long.MaxValue, []) { IsGone = true }
            : block.End > offset && !parts.Writer.IsStopped ? block.Within(Stream)
            : throw new IOException($"the leader returned no records at offset {offset}");
    }

    /// <summary>Returns an entry that makes the readers count their messages in a range as dropped, if the log has lost them.</summary>
    private MessageCopy Lost(long first, long end) => new(parts.Context.NewToken(), number, first, end);

    private async Task<MessageCopy?> WriteAsync(List<MqttMessage> messages)
    {
        if (messages is [])
        {
            return null;
        }

        var copy = Lost(messages[0].Position.Offset, messages[^1].Position.Offset + 1);
        var value = MessageCopy.Encode(messages);
        if (value.Length > MessageCopy.MaxBytes)
        {
            return copy;
        }

        await parts.Writer.DecideAsync(() => Copies.Reserve(copy.Id));
        try
        {
            return copy with { At = await parts.Store.Logs.WriteCopyAsync(copy.Id, value), Bytes = value.Length };
        }
        catch (IOException)
        {
            Copies.Unused.Add(copy.Id);
            throw;
        }
    }

    private async Task SweepAsync(long version)
    {
        if (sweepOffset is null && IsSweepDue(version))
        {
            sweepOffset = 0;
            sweptVersion = version;
            sweepDueMs = parts.Context.UptimeMs + SweepPauseMs + (Copies.Bytes / SweepBytesPerMs);
        }

        for (var step = 0; step < SweepStepsPerRound && sweepOffset is { } offset; step++)
        {
            sweepOffset = ChooseNeighbors(offset) is [_, ..] copies ? await RewriteAsync(copies) : null;
        }
    }

    /// <summary>Returns the next copies that fit into one. A large copy is not rewritten for the sake of a few small ones.</summary>
    private List<MessageCopy> ChooseNeighbors(long offset)
    {
        List<MessageCopy> copies = [];
        var bytes = 0L;
        foreach (var copy in Copies.From(new(number, offset)).SkipWhile(static one => one.Bytes == 0).Take(MaxMerged))
        {
            if (copies is not [] && (copy.Bytes == 0 || bytes + copy.Bytes > CopyBytes))
            {
                break;
            }

            copies.Add(copy);
            bytes += copy.Bytes;
        }

        return copies is [var first, ..] && (copies.Count < MinMerged || 2L * first.Bytes > bytes) ? [first] : copies;
    }

    /// <summary>Merges several copies, or shrinks one that is half finished. Returns the offset at which the sweep continues.</summary>
    private async Task<long> RewriteAsync(List<MessageCopy> copies)
    {
        List<MqttMessage> messages = [];
        foreach (var copy in copies)
        {
            if (await copy.ReadAsync(parts.Store.Logs, Stream) is not { } found)
            {
                await RepairAsync(copy);
                return copy.End;
            }

            messages.AddRange(found);
        }

        var waiting = messages.Where(isWaiting).ToList();
        if (copies.Count > 1 || 2 * waiting.Sum(static one => one.Size) <= messages.Sum(static one => one.Size))
        {
            var merged = await WriteAsync(waiting);
            await parts.Writer.DecideAsync(() => Copies.Replace(copies, merged));
        }

        return copies[^1].End;
    }

    /// <summary>Copies a range again whose record a backup or a mirror did not have yet.</summary>
    private async Task RepairAsync(MessageCopy missing)
    {
        List<MessageCopy?> copies = [];
        for (var offset = missing.First; offset < missing.End;)
        {
            (var copy, offset) = await CopyNextAsync(offset, missing.End);
            copies.Add(copy);
        }

        await parts.Writer.DecideAsync(() => Copies.Replace([missing], [.. copies]));
    }
}
