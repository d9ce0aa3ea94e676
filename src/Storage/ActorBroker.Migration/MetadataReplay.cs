using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.MetadataRecords;
using ActorBroker.Records;

namespace ActorBroker.Migration;

/// <summary>
/// Makes a cluster image of KRaft's records (KIP-631), also of those that only Apache Kafka writes: records without effect, transactions of records (KIP-868), registrations of controllers.
/// </summary>
internal sealed class MetadataReplay
{
    /// <summary>The records of a transaction whose end has not come yet.</summary>
    private List<(Offset Offset, MetadataEvent Change)>? pending;

    /// <summary>The levels that an image cannot hold. A later record may lower them again.</summary>
    private readonly SortedDictionary<string, short> unsupportedLevels = new(StringComparer.Ordinal);

    private static string NewerWriter =>
        $"it was written by a Kafka version newer than {ExportTarget.Latest.Version}, or by a later ActorBroker. Upgrade ActorBroker";

    public ClusterImage Image { get; private set; } = ClusterImage.Empty;

    /// <summary>Behind the last batch, with its epoch.</summary>
    public JournalPosition End { get; private set; } = JournalPosition.Beginning;

    /// <summary>Takes a snapshot, which holds everything before its position.</summary>
    /// <exception cref="InvalidDataException">It is damaged or cut, or this version cannot read it.</exception>
    public void ReadSnapshot(ReadOnlyMemory<byte> bytes, JournalPosition position)
    {
        if (!JournalRecords.IsWholeSnapshot(bytes.Span))
        {
            throw new InvalidDataException("it is missing its header or footer");
        }

        Read(bytes, Offset.Zero);
        End = position;
    }

    /// <summary>Takes the batches of a segment that follow what is known already.</summary>
    /// <exception cref="InvalidDataException">They are damaged or cut, do not follow, or this version cannot read them.</exception>
    public void ReadSegment(ReadOnlyMemory<byte> bytes) => Read(bytes, End.Offset);

    /// <exception cref="MigrationException">A feature is at a level that this version does not support.</exception>
    public void ThrowIfLevelsAreUnsupported(string directory)
    {
        if (unsupportedLevels.Count > 0)
        {
            var levels = string.Join(" and ", unsupportedLevels.Select(static level => $"{level.Key} at level {level.Value}"));
            throw new MigrationException($"{directory} has {levels}, which this version does not support: {NewerWriter}");
        }
    }

    private void Read(ReadOnlyMemory<byte> bytes, Offset from)
    {
        foreach (var description in JournalRecords.Parse(bytes.Span).Where(batch => batch.NextOffset > from).Take(1))
        {
            if (description.BaseOffset > from)
            {
                throw new InvalidDataException(
                    $"there are records at offset {description.BaseOffset}, but those starting at {from} are missing");
            }
        }

        foreach (var entry in new BatchEntries(bytes.Span))
        {
            if (!entry.TryGetBatch(out var batch, out var problem))
            {
                throw new InvalidDataException($"a batch is damaged: {problem}");
            }

            if (batch.NextOffset > from.Value)
            {
                Read(batch, from);
                End = new JournalPosition(new Offset(batch.NextOffset), new ControllerEpoch(batch.LeaderEpoch));
            }
        }
    }

    private void Read(RecordBatchView batch, Offset from)
    {
        if (batch.IsControl)
        {
            return;
        }

        if (BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var records) is var failed && failed != RecordsProblem.None)
        {
            throw new InvalidDataException($"the batch at offset {batch.BaseOffset} is damaged: {failed}");
        }

        using (records)
        {
            while (records.MoveNext())
            {
                if (records.Current.Offset >= from.Value)
                {
                    Take(new Offset(records.Current.Offset), records.Current.Value.ToArray() ?? []);
                }
            }
        }
    }

    private void Take(Offset offset, ReadOnlyMemory<byte> value)
    {
        try
        {
            Take(offset, Parse(value), value);
        }
        catch (ProtocolException e)
        {
            throw new InvalidDataException($"the record at offset {offset} cannot be read: {e.Message}", e);
        }
    }

    private void Take(Offset offset, ITypedRecord record, ReadOnlyMemory<byte> value)
    {
        switch (record)
        {
            case NoOpRecord or ZkMigrationStateRecord or RegisterControllerRecord or UnregisterControllerRecord:
                break;
            case BeginTransactionRecord:
                pending = [];
                break;
            case EndTransactionRecord:
                pending?.ForEach(one => Apply(one.Offset, one.Change));
                pending = null;
                break;
            case AbortTransactionRecord:
                pending = null;
                break;
            case ClearElrRecord clear:
                foreach (var change in Clearing(clear).ToList())
                {
                    Take(offset, change);
                }

                break;
            default:
                Take(offset, MetadataRecordCodec.Decode(value));
                break;
        }
    }

    private void Take(Offset offset, MetadataEvent change)
    {
        if (pending is null)
        {
            Apply(offset, change);
        }
        else
        {
            pending.Add((offset, change));
        }
    }

    private void Apply(Offset offset, MetadataEvent change)
    {
        if (change is FeatureLevelSet(var name, var level))
        {
            unsupportedLevels.Remove(name);
            if (level > (Feature.All.FirstOrDefault(feature => feature.Name == name)?.MaxLevel ?? 0))
            {
                unsupportedLevels.Add(name, level);
                return;
            }
        }

        Image = MetadataSnapshot.Apply(Image, change, offset);
    }

    /// <summary>Nobody is eligible but who is in sync, in one topic, or in all for an empty name (KIP-966).</summary>
    private IEnumerable<MetadataEvent> Clearing(ClearElrRecord record) => Image.Topics.Values.Where(topic => record.TopicName is "" || topic.Name == record.TopicName)
        .SelectMany(static topic => topic.Partitions.Where(static partition => !partition.Elr.IsEmpty || !partition.LastKnownElr.IsEmpty)
            .Select(partition => new PartitionChanged(topic.Id, partition.Index, Elr: [], LastKnownElr: [])));

    /// <summary>The record itself, read for those that only say what they are.</summary>
    private static ITypedRecord Parse(ReadOnlyMemory<byte> value)
    {
        var reader = new ProtocolReader(value);
        reader.EnterMessage("metadata record");
        _ = reader.ReadUVarint();
        var type = (int)reader.ReadUVarint();
        var version = (short)reader.ReadUVarint();
        var record = MetadataRecordCatalog.Create(type)
            ?? throw new ProtocolException($"it is of type {type}, which this version does not support: {NewerWriter}");
        record.Read(ref reader, version);
        return record;
    }
}
