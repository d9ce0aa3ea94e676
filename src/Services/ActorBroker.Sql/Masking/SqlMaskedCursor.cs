using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Scans;

namespace ActorBroker.Sql.Masking;

/// <summary>Masks records as they are fetched. While a batch waits for a schema, its partition does not advance.</summary>
internal sealed class SqlMaskedCursor(ISqlCursor stored, IEnumerable<SqlOffsetRange> masked, IRecordMasks masks) : ISqlCursor
{
    private readonly CancellationTokenSource disposed = new();

    private readonly Dictionary<TopicPartition, MaskedPartition> partitions =
        masked.ToDictionary(static range => range.Partition, range => new MaskedPartition(masks.Open(range.Partition.Topic), range.Start));

    private IEnumerable<Task> Pending => partitions.Values.Select(static partition => partition.Pending).OfType<Task>();

    public (long Position, long? End) Read(TopicPartition partition, List<ConsumeResult> records) =>
        partitions.TryGetValue(partition, out var state)
            ? state.Read(batch => stored.Read(partition, batch), records, disposed.Token)
            : stored.Read(partition, records);

    public void Remove(TopicPartition partition) => stored.Remove(partition);

    public Task WaitAsync(CancellationToken cancellation) =>
        Pending.Any() ? Task.WhenAny(Pending).WaitAsync(cancellation) : stored.WaitAsync(cancellation);

    public async ValueTask DisposeAsync()
    {
        await disposed.CancelAsync();
        await Task.WhenAll(Pending)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        disposed.Dispose();
        await stored.DisposeAsync();
    }

    private sealed class MaskedPartition(RecordMasker mask, long start)
    {
        private readonly List<ConsumeResult> batch = [];
        private (long Position, long? End) delivered = (start, null);
        private (long Position, long? End) fetched;

        /// <summary>Gets the masking of a batch that has not been delivered yet.</summary>
        public Task? Pending { get; private set; }

        public (long Position, long? End) Read(
            Func<List<ConsumeResult>, (long, long?)> fetch, List<ConsumeResult> records, CancellationToken cancellation)
        {
            if (Pending is null)
            {
                fetched = fetch(batch);
                Pending = MaskAsync(cancellation);
            }

            if (!Pending.IsCompleted)
            {
                return (delivered.Position, fetched.End);
            }

            Pending.GetAwaiter().GetResult();
            records.AddRange(batch);
            batch.Clear();
            Pending = null;
            return delivered = fetched;
        }

        private async Task MaskAsync(CancellationToken cancellation)
        {
            for (var i = 0; i < batch.Count; i++)
            {
                batch[i] = await mask(batch[i], cancellation);
            }
        }
    }
}
