namespace ActorBroker.Queues.Messages;

/// <summary>Lets the copies of a message that are decoded for many queues share one body. This class is thread-safe.</summary>
/// <remarks>It keeps no body alive, and compares all bytes, so a collision costs only a copy.</remarks>
internal static class SharedBodies
{
    /// <summary>The size from which sharing is worth a lookup.</summary>
    public const int MinBytes = 4096;

    private const int SampleBytes = 256;

    private static readonly WeakReference<byte[]>?[] Recent = new WeakReference<byte[]>?[1024];

    /// <summary>Returns an array with the bytes, which the caller must not change.</summary>
    public static byte[] Copy(ReadOnlySpan<byte> body)
    {
        if (body.Length < MinBytes)
        {
            return body.ToArray();
        }

        var hash = new HashCode();
        hash.Add(body.Length);
        hash.AddBytes(body[..SampleBytes]);
        hash.AddBytes(body[^SampleBytes..]);
        var slot = Recent[(uint)hash.ToHashCode() % Recent.Length] ??= new([]);
        lock (slot)
        {
            if (!slot.TryGetTarget(out var shared) || !body.SequenceEqual(shared))
            {
                shared = body.ToArray();
                slot.SetTarget(shared);
            }

            return shared;
        }
    }
}
