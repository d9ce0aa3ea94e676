using System.Diagnostics.CodeAnalysis;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Server.Fetching;

/// <summary>What a partition's read found as the records of a response; holds the segment's file open until released.</summary>
internal sealed class SegmentRecords(FetchedBatches records) : RecordsPayload
{
    public override int Size => records.Size;

    public override bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = records.Cached?.Bytes ?? default;
        return records.Cached is not null;
    }

    public override bool TryGetFile([NotNullWhen(true)] out SafeFileHandle? handle, out long position) => records.TryGetFile(out handle, out position);

    public override void CopyTo(Span<byte> destination) => records.CopyTo(destination);

    protected override void OnReleased() => records.Release();
}
