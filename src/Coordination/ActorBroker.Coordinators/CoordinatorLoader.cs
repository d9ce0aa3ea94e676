using ActorBroker.Coordination;
using ActorBroker.InternalTopics;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Protocol;
using ActorBroker.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>What a load found.</summary>
/// <param name="PassedOver">Records, and batches that cannot be opened, which made no sense.</param>
/// <param name="FirstPassedOver">Which was the first of them, and why; null when there is none.</param>
public sealed record LoadedCores<TRecord, TReply>(IReadOnlyList<CoordinatorCore<TRecord, TReply>> Cores, long Records, long Bytes, long PassedOver, string? FirstPassedOver)
    where TRecord : class
    where TReply : class
{
    /// <summary>Where the records of each id begin that still count.</summary>
    public required IReadOnlyDictionary<string, Offset> Needed { get; init; }

    /// <summary>Gets the idle ids, which are not among the cores. Only a kind with a rest interval has any.</summary>
    internal Dictionary<string, RestingCore<TRecord, TReply>> Resting { get; init; } = [];
}

/// <summary>
/// Rebuilds the cores of a partition from its log. Blocks on reads: it is for a thread of its own, not for an actor's. The cores that it
/// returns belong to the caller. What is no record of the topic is passed over: one odd record must not take everything in the partition away.
/// </summary>
public sealed class CoordinatorLoader<TRecord, TReply>(ICoordinatorLog log, CoordinatorSetup<TRecord, TReply> setup)
    where TRecord : class
    where TReply : class
{
    /// <summary>Batches that say they decompress to more than this are corrupt.</summary>
    private const int MaxDecompressedBytes = 256 * 1024 * 1024;

    /// <summary>The number of cores above which a load folds the idle ones into their compact form.</summary>
    private const int MinCoresToFold = 64;
    private const int LargeIdBytes = 4 << 10;

    private readonly Dictionary<string, CoordinatorCore<TRecord, TReply>> cores = [];
    private readonly Dictionary<string, RestingCore<TRecord, TReply>> resting = [];
    private readonly MemoryHolder holder = setup.Memory.OfNode;

    /// <summary>The cores that have records of transactions which are not decided yet, by producer.</summary>
    private readonly Dictionary<ProducerId, HashSet<CoordinatorCore<TRecord, TReply>>> undecided = [];

    private readonly Dictionary<string, Offset> needed = [];
    private int coresToFold = MinCoresToFold;
    private long restingBytes;
    private long records;
    private long bytes;
    private long passedOver;
    private string? firstPassedOver;
    private volatile bool isCancelled;

    internal ILogger? Logger { get; init; }

    /// <exception cref="InvalidDataException">The log holds something that is not even a batch.</exception>
    /// <exception cref="IOException">The log cannot be read.</exception>
    /// <exception cref="OperationCanceledException">It was cancelled.</exception>
    public LoadedCores<TRecord, TReply> Load()
    {
        using var lease = new MemoryLease(holder);
        setup.Memory.CountLoads(1);
        try
        {
            return Load(lease);
        }
        finally
        {
            setup.Memory.CountLoads(-1);
        }
    }

    private LoadedCores<TRecord, TReply> Load(MemoryLease lease)
    {
        var next = log.LogStartOffset;
        var end = log.LogEndOffset;
        while (next < end)
        {
            if (isCancelled)
            {
                throw new OperationCanceledException();
            }

            var bytes = log.Read(next, setup.Memory.FitLoadBuffer(setup.LoadBufferBytes));
            if (bytes.Length == 0)
            {
                break; // what was below the end has been compacted away
            }

            next = new Offset(TakeIn(bytes, next.Value));
            lease.Set(restingBytes + bytes.Length);
            setup.Memory.CheckLoad(Logger);
        }

        foreach (var (id, core) in cores)
        {
            if (core.IsUnused)
            {
                needed.Remove(id);
            }
        }

        Fold();
        return new([.. cores.Values.Where(core => !core.IsUnused)], records, this.bytes, passedOver, firstPassedOver)
        {
            Needed = needed, Resting = resting,
        };
    }

    /// <summary>Drops the deleted ids and compacts the idle ones, so that a load needs no more memory than its result.</summary>
    private void Fold()
    {
        foreach (var (id, core) in cores)
        {
            if (core.IsBlank)
            {
                cores.Remove(id);
            }
            else if (setup.RestInterval is not null && core.TryRest(0) is { } idle)
            {
                cores.Remove(id);
                resting.Add(id, idle);
                idle.Holder = holder;
                restingBytes += idle.Bytes;
            }
        }

        coresToFold = Math.Max(coresToFold, 2 * cores.Count);
    }

    private CoordinatorCore<TRecord, TReply> CoreOf(string id)
    {
        if (cores.TryGetValue(id, out var core))
        {
            return core;
        }

        if (cores.Count >= coresToFold)
        {
            Fold();
        }

        cores.Add(id, core = setup.Kind.Create(id));
        if (resting.Remove(id, out var idle))
        {
            // Large ids whose records alternate must not be folded and restored for each of them.
            coresToFold += idle.Bytes > LargeIdBytes ? 1 : 0;
            restingBytes -= idle.Bytes;
            idle.Restore(core, 0);
        }

        return core;
    }

    /// <summary>Ends the load soon. From any thread.</summary>
    public void Cancel() => isCancelled = true;

    /// <summary>Takes in every batch; the offset after them.</summary>
    private long TakeIn(byte[] bytes, long next)
    {
        this.bytes += bytes.Length;
        for (var at = 0; at < bytes.Length;)
        {
            if (!BatchEntry.TryRead(bytes.AsSpan(at), out var entry, out var problem))
            {
                throw new InvalidDataException($"The batch after offset {next} is not readable: {problem}.");
            }

            TakeIn(entry);
            next = Math.Max(next, entry.LastOffset) + 1; // a broken header must not lead back
            at += entry.SizeInBytes;
        }

        return next;
    }

    private void TakeIn(BatchEntry entry)
    {
        // Message sets of old brokers know neither transactions nor markers.
        var isBatch = entry.TryGetBatch(out var batch, out _);
        if (isBatch && batch.IsControl)
        {
            Decide(batch);
            return;
        }

        var problem = BatchRecords.TryOpen(entry, MaxDecompressedBytes, out var records);
        if (problem != RecordsProblem.None)
        {
            PassOver($"offset {entry.OffsetField}", $"the batch is not readable: {problem}");
            return;
        }

        using (records)
        {
            while (records.MoveNext())
            {
                this.records++;
                TakeIn(records.Current, isBatch && batch.IsTransactional ? new ProducerId(batch.ProducerId) : null);
            }

            if (records.Problem != RecordsProblem.None)
            {
                PassOver($"offset {entry.OffsetField}", $"the rest of the batch is not readable: {records.Problem}");
            }
        }
    }

    /// <param name="transaction">The producer in whose transaction the record is; null for none.</param>
    private void TakeIn(in Record record, ProducerId? transaction)
    {
        try
        {
            // Copies: what is in the records lives on in the cores.
            var value = record.Value.ToArray();
            if (setup.Codec.Decode(record.Key.ToArray(), value is null ? default(ReadOnlyMemory<byte>?) : value) is { } decoded)
            {
                TakeIn(decoded, transaction);
                if (setup.Codec.IsBeginning(decoded))
                {
                    needed[setup.Codec.IdOf(decoded)] = new Offset(record.Offset);
                }
            }
        }
        catch (ProtocolException error)
        {
            PassOver($"offset {record.Offset}", error.Message);
        }
    }

    private void PassOver(string what, string reason)
    {
        passedOver++;
        firstPassedOver ??= $"{what}: {reason}";
    }

    private void TakeIn(TRecord record, ProducerId? transaction)
    {
        var id = setup.Codec.IdOf(record);
        var core = CoreOf(id);
        if (transaction is not { } producer)
        {
            Try(id, () => core.Apply(record));
            return;
        }

        core.Hold(producer, record);
        if (!undecided.TryGetValue(producer, out var waiting))
        {
            undecided.Add(producer, waiting = []);
        }

        waiting.Add(core);
    }

    private void Decide(RecordBatchView batch)
    {
        if (TransactionMarker.TryRead(batch, out var marker) && undecided.Remove(new ProducerId(marker.ProducerId), out var waiting))
        {
            foreach (var core in waiting)
            {
                Try(core.Id, () => core.Decide(new ProducerId(marker.ProducerId), marker.Marker.IsCommit));
            }
        }
    }

    private void Try(string id, Action apply)
    {
        try
        {
            apply();
        }
        catch (ArgumentException error)
        {
            PassOver($"a record of '{id}'", error.Message);
        }
    }
}
