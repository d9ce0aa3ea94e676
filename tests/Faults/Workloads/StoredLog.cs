using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// What one replica of a partition holds, read as bytes and without our client: markers decide which records count, whatever the broker says of them. More can be read later.
/// </summary>
internal sealed class StoredLog(TopicPartition partition)
{
    private const int FetchBytes = 1 << 20;
    private readonly List<StoredRecord> records = [];
    private readonly Dictionary<long, List<int>> open = [];

    public TopicPartition Partition => partition;

    public IReadOnlyList<StoredRecord> Records => records;

    public bool HasOpen => open.Count > 0;

    /// <summary>The offset behind the last record that a reader must be handed.</summary>
    public long EndOf(bool toCommitted) => records.FindLastIndex(record => record.IsVisible(toCommitted)) + 1;

    /// <summary>Reads what is new, up to the high watermark.</summary>
    /// <exception cref="IOException">The replica does not give it now.</exception>
    /// <exception cref="AnomalyException">What it gives is damaged.</exception>
    public void Read(WireConnection connection) => ClusterView.ReadBatches(connection, partition, records.Count, Add);

    private void Add(RecordBatchView batch)
    {
        if (batch.LastOffset < records.Count)
        {
            return;
        }

        while (records.Count < batch.BaseOffset)
        {
            records.Add(new StoredRecord(WriteId.None, Fate.Missing));
        }

        if (TransactionMarker.TryRead(batch, out var marker))
        {
            End(marker);
            records.Add(new StoredRecord(WriteId.None, Fate.Marker));
            return;
        }

        if (!open.TryGetValue(batch.ProducerId, out var undecided))
        {
            open[batch.ProducerId] = undecided = [];
        }

        BatchRecords.TryOpen(batch, FetchBytes, out var opened);
        using (opened)
        {
            while (opened.MoveNext())
            {
                undecided.Add(records.Count);
                records.Add(new StoredRecord(WriteId.Of(opened.Current.Value.Bytes), Fate.Open));
            }
        }
    }

    private void End(MarkerBatch marker)
    {
        if (open.Remove(marker.ProducerId, out var decided))
        {
            decided.ForEach(offset => records[offset] = records[offset] with { Fate = marker.Marker.IsCommit ? Fate.Committed : Fate.Aborted });
        }
    }
}
