using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Threading.Channels;
using ActorBroker.Harness;
using ActorBroker.Network;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Connections;

namespace ActorBroker.Services.Tests;

[SupportedOSPlatform("linux")]
public sealed class PolledStreamTests : IDisposable
{
    private readonly List<IDisposable> open = [];

    [EpollFact]
    public async Task An_empty_read_waits_for_input_and_consumes_none()
    {
        var (client, stream) = Connect();
        var waiting = ReadAsync(stream, 0);
        Assert.False(waiting.IsCompleted);
        client.Send([1, 2, 3]);
        client.Shutdown(SocketShutdown.Send);
        await waiting;

        Assert.Equal([1, 2], await ReadAsync(stream, 2));
        Assert.Empty(await ReadAsync(stream, 0));
        Assert.Equal([3], await ReadAsync(stream, 2));
        Assert.Empty(await ReadAsync(stream, 2));
    }

    [EpollFact]
    public async Task A_canceled_read_leaves_the_stream_usable()
    {
        var (client, stream) = Connect();
        using var cancellation = new CancellationTokenSource();
        var reading = ReadAsync(stream, 8, cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);

        client.Send([7]);
        Assert.Equal([7], await ReadAsync(stream, 8));
    }

    [EpollFact]
    public async Task A_reset_fails_the_read()
    {
        var (client, stream) = Connect();
        var reading = ReadAsync(stream, 8);
        client.Close(timeout: 0);

        await Assert.ThrowsAsync<IOException>(() => reading);
    }

    [EpollFact]
    public async Task Disposing_a_stream_ends_its_read_after_its_poller_has_stopped()
    {
        var (_, stream) = Connect();
        var poller = new MailboxPoller(new SteppedMailbox(), error => Assert.Fail($"{error}"));
        poller.Add(stream);
        var reading = ReadAsync(stream, 8);
        poller.Dispose();
        await stream.DisposeAsync();

        Assert.True(await Record.ExceptionAsync(async () => Assert.Empty(await reading)) is null or IOException);
    }

    [EpollFact]
    public async Task Input_waits_for_a_busy_mailbox_and_is_then_read_in_one_batch()
    {
        var mailbox = new SteppedMailbox();
        using var poller = new MailboxPoller(mailbox, error => Assert.Fail($"{error}"));
        var pairs = Enumerable.Range(0, 20).Select(_ => Connect()).ToList();
        pairs.ForEach(pair => poller.Add(pair.Stream));
        for (byte round = 0; round < 3; round++)
        {
            var reads = pairs.ConvertAll(pair => ReadAsync(pair.Stream, 8));
            pairs.ForEach(pair => pair.Client.Send([round]));
            await Eventually.Holds(() => pairs.TrueForAll(pair => pair.Stream.DataAvailable));

            await mailbox.StepAsync();

            Assert.All(await Task.WhenAll(reads), bytes => Assert.Equal([round], bytes));
            await Eventually.Holds(() => mailbox.HasItem);
        }
    }

    [EpollFact]
    public async Task Input_that_arrives_while_its_reader_pauses_is_read_later()
    {
        var mailbox = new SteppedMailbox();
        using var poller = new MailboxPoller(mailbox, error => Assert.Fail($"{error}"));
        var (client, stream) = Connect();
        poller.Add(stream);
        var first = ReadAsync(stream, 8);
        client.Send([1]);
        await mailbox.StepAsync();
        Assert.Equal([1], await first);

        client.Send([2]);
        await mailbox.StepAsync(); // This poll finds no reader.
        await mailbox.StepAsync();

        Assert.Equal([2], await ReadAsync(stream, 8));
    }

    /// <summary>TLS and WebSocket read like this while a client sends frames without a payload.</summary>
    [EpollFact]
    public async Task A_reader_that_always_finds_input_lets_the_other_sockets_be_read()
    {
        const int BacklogBytes = 1000;
        var mailbox = new SteppedMailbox();
        using var poller = new MailboxPoller(mailbox, error => Assert.Fail($"{error}"));
        var (client, stream) = Connect();
        poller.Add(stream);
        var reading = ReadBacklogAsync();
        client.Send(new byte[BacklogBytes]);

        await mailbox.StepAsync();
        await Eventually.Holds(() => mailbox.HasItem);
        Assert.True(stream.DataAvailable);

        while (stream.DataAvailable)
        {
            await mailbox.StepAsync();
            await Eventually.Holds(() => mailbox.HasItem);
        }

        await reading.WaitAsync(Eventually.Deadline);

        async Task ReadBacklogAsync()
        {
            for (var left = BacklogBytes; left > 0;)
            {
                left -= await stream.ReadAsync(new byte[1]).ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => open.ForEach(one => one.Dispose());

    private static async Task<byte[]> ReadAsync(PolledStream stream, int maxBytes, CancellationToken cancellation = default)
    {
        var buffer = new byte[maxBytes];
        return buffer[..await stream.ReadAsync(buffer, cancellation).AsTask().WaitAsync(Eventually.Deadline, CancellationToken.None)];
    }

    private (Socket Client, PolledStream Stream) Connect()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(listener.LocalEndpoint);
        var stream = new PolledStream(listener.AcceptSocket());
        open.AddRange(client, stream);
        return (client, stream);
    }

    private sealed class SteppedMailbox : SerialMailbox
    {
        private readonly Channel<Action?> items = Channel.CreateUnbounded<Action?>();

        public bool HasItem => items.Reader.Count > 0;

        public override void Post(Action? item = null) => items.Writer.TryWrite(item);

        public async Task StepAsync() => (await items.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline))?.Invoke();
    }

    private sealed class EpollFactAttribute : FactAttribute
    {
        public EpollFactAttribute() => Skip = SocketWatch.IsThere ? null : "Only Linux has epoll.";
    }
}
