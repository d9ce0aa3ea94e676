using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Network;

/// <summary>A connection that can be cut without ending: nothing is received and nothing sent while <see cref="IWires"/> keep clients away.</summary>
public sealed class WiredTransport(IByteTransport inner, IWires wires) : IByteTransport
{
    private readonly TaskCompletionSource aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasEnded => inner.HasEnded;

    private bool IsOpen => wires.AreClientsHeard || aborted.Task.IsCompleted;

    /// <summary>The connection itself, when clients are heard.</summary>
    public async Task<IByteTransport> OpenAsync()
    {
        await WhenOpenAsync().ConfigureAwait(false);
        return inner;
    }

    public int TryReceive(Memory<byte> destination) => IsOpen ? inner.TryReceive(destination) : -1;

    public bool AwaitData(TimeSpan limit) => IsOpen && inner.AwaitData(limit);

    public ValueTask WaitForDataAsync()
    {
        var waiting = inner.WaitForDataAsync();
        return waiting.IsCompletedSuccessfully && IsOpen ? waiting : WaitForBothAsync(waiting);
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        var received = await inner.ReceiveAsync(destination).ConfigureAwait(false);
        await WhenOpenAsync().ConfigureAwait(false);
        return received;
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool moreFollows) => IsOpen ? inner.SendAsync(bytes, moreFollows) : SendLaterAsync(bytes, moreFollows);

    public async ValueTask SendFileAsync(SafeFileHandle file, long position, long count, bool moreFollows)
    {
        await WhenOpenAsync().ConfigureAwait(false);
        await inner.SendFileAsync(file, position, count, moreFollows).ConfigureAwait(false);
    }

    public void Abort()
    {
        aborted.TrySetResult();
        inner.Abort();
    }

    public void Dispose()
    {
        aborted.TrySetResult();
        inner.Dispose();
    }

    private async ValueTask WaitForBothAsync(ValueTask data)
    {
        await data.ConfigureAwait(false);
        await WhenOpenAsync().ConfigureAwait(false);
    }

    private async ValueTask SendLaterAsync(ReadOnlyMemory<byte> bytes, bool moreFollows)
    {
        await WhenOpenAsync().ConfigureAwait(false);
        await inner.SendAsync(bytes, moreFollows).ConfigureAwait(false);
    }

    private Task WhenOpenAsync() => IsOpen ? Task.CompletedTask : Task.WhenAny(wires.WhenClientsAsync().AsTask(), aborted.Task);
}
