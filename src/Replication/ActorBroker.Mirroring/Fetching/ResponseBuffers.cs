using System.Numerics;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>
/// The receive buffers of one connection. Batches are appended straight from them, so a buffer is reused only after its appends
/// complete. The connection has one request in flight, so calls never overlap.
/// </summary>
internal sealed class ResponseBuffers
{
    /// <summary>One receives, one is being appended, and one may be held by a partition whose replicas are slow.</summary>
    public const int Count = 3;

    private const int HeaderAllowanceBytes = 64 << 10;
    private const int SmallResponsesBeforeTrim = 64;

    private readonly byte[][] buffers = [[], [], []];
    private readonly Task[] users = [Task.CompletedTask, Task.CompletedTask, Task.CompletedTask];
    private int current;
    private int maxBytes;
    private int smallResponses;

    public long AllocatedBytes => buffers.Sum(static buffer => (long)buffer.Length);

    /// <summary>Waits for a free buffer for the next response.</summary>
    public async Task ReserveAsync(int fetchBytes, CancellationToken cancellation)
    {
        while ((current = Array.FindIndex(users, static user => user.IsCompleted)) < 0)
        {
            await Task.WhenAny(users).WaitAsync(cancellation).ConfigureAwait(false);
        }

        maxBytes = fetchBytes + HeaderAllowanceBytes;
    }

    /// <summary>Returns the reserved buffer, with at least the given size.</summary>
    public byte[] Take(int size)
    {
        smallResponses = size < buffers[current].Length / 8 ? smallResponses + 1 : 0;
        if (smallResponses == SmallResponsesBeforeTrim)
        {
            Clear();
        }

        if (buffers[current].Length < size || buffers[current].Length > maxBytes)
        {
            var rounded = (int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)size), (uint)maxBytes);
            buffers[current] = GC.AllocateUninitializedArray<byte>(Math.Max(size, rounded));
        }

        return buffers[current];
    }

    /// <summary>Keeps the reserved buffer from being reused until the task completes.</summary>
    public void HoldUntil(Task appends) => users[current] = appends;

    private void Clear() => Array.Fill(buffers, []);
}
