namespace ActorBroker.Connect.Testing;

/// <summary>The journal of a task that runs in a <see cref="SourceHarness"/>.</summary>
internal sealed class MemoryJournal : SourceJournal
{
    public List<byte[]> Entries { get; } = [];

    public override IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation) =>
        Entries.ConvertAll(static entry => new ReadOnlyMemory<byte>(entry)).ToAsyncEnumerable();

    public override Task AppendAsync(IReadOnlyList<byte[]> entries, CancellationToken cancellation)
    {
        Entries.AddRange(entries);
        return Task.CompletedTask;
    }
}
