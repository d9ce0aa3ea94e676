using System.Text;
using System.Threading.Channels;
using ActorBroker.Amqp.Tests;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using RabbitMQ.Client;

namespace ActorBroker.Azure.Tests.Rabbit;

/// <summary>One user's AMQP 1.0 connection, as RabbitMQ's own clients open it, and an AMQP 0-9-1 channel next to it.</summary>
internal sealed class TwoClients : IAsyncDisposable
{
    private const string Node = "/management";

    private readonly Channel<Message> responses = Channel.CreateUnbounded<Message>();
    private RabbitMQ.Client.IConnection? rabbit;
    private SenderLink? requests;

    public Session Session { get; private set; } = null!;

    public IChannel Rabbit { get; private set; } = null!;

    public Open ServerOpen { get; private set; } = null!;

    public static async Task<TwoClients> OpenAsync(
        AzureCluster cluster, int node = 0, string? host = "/", string user = "guest", string password = "guest")
    {
        var clients = new TwoClients();
        var factory = new global::Amqp.ConnectionFactory();
        var isTls = cluster.Kafka.CertificatePem is not null;
        if (isTls)
        {
            factory.SSL.RemoteCertificateValidationCallback = cluster.TrustsCertificate;
        }

        var opened = new TaskCompletionSource<Open>(TaskCreationOptions.RunContinuationsAsynchronously);
        var connection = await factory.CreateAsync(
            new Address("127.0.0.1", cluster.PortOf(node), user, password, scheme: isTls ? "amqps" : "amqp"),
            new Open { ContainerId = "test", HostName = host is null ? "127.0.0.1" : $"vhost:{host}" },
            (_, open) => opened.SetResult(open));
        clients.ServerOpen = await opened.Task.WaitAsync(Eventually.Deadline);
        try
        {
            // A refused connection gets an open too, and is then closed.
            var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            connection.AddClosedCallback((_, error) => begun.TrySetException(new AmqpException(error ?? new("closed"))));
            clients.Session = new(connection, new() { IncomingWindow = 2048, OutgoingWindow = 2048 }, (_, _) => begun.TrySetResult());
            await begun.Task.WaitAsync(Eventually.Deadline);
        }
        catch (AmqpException)
        {
            await Eventually.Holds(() => connection.Error is not null);
            throw new AmqpException(connection.Error);
        }

        var other = cluster.Amqp.CreateFactory(node, user, password);
        other.VirtualHost = host ?? "/";
        clients.rabbit = await other.CreateConnectionAsync();
        clients.Rabbit = await clients.rabbit.CreateChannelAsync();

        // To wait for a confirm, the client would add a header.
        await clients.Rabbit.TxSelectAsync();
        return clients;
    }

    public static Message Data(string body, Properties? properties = null) =>
        new() { BodySection = new Data { Binary = Encoding.UTF8.GetBytes(body) }, Properties = properties };

    public static string TextOf(Message message) => Encoding.UTF8.GetString((byte[])message.Body);

    public static async Task<Message> NextAsync(ReceiverLink receiver) =>
        await receiver.ReceiveAsync(Eventually.Deadline) ?? throw new TimeoutException($"The link {receiver.Name} got no message.");

    /// <summary>Declares a durable queue with a unique name.</summary>
    public async Task<string> DeclareAsync(params (string Name, object? Value)[] arguments)
    {
        var name = AmqpCluster.UniqueName();
        await Rabbit.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false, arguments.ToDictionary());
        return name;
    }

    public Task PublishAsync(string key, string body = "x", BasicProperties? properties = null, string exchange = "") =>
        PublishAsync(key, Encoding.UTF8.GetBytes(body), properties ?? new(), exchange);

    public async Task PublishAsync(string key, ReadOnlyMemory<byte> body, BasicProperties properties, string exchange = "")
    {
        await Rabbit.BasicPublishAsync(exchange, key, mandatory: true, properties, body);
        await Rabbit.TxCommitAsync();
    }

    public async Task<BasicGetResult> GetAsync(string queue)
    {
        BasicGetResult? result = null;
        await Eventually.Holds(async () => (result = await Rabbit.BasicGetAsync(queue, autoAck: true)) is not null);
        return result!;
    }

    /// <param name="address">Null for the anonymous relay.</param>
    public async Task SendAsync(string? address, Message message)
    {
        var (link, _) = await AttachAsync(new() { Source = new Source(), Target = new Target { Address = address } }, receives: false);
        await ((SenderLink)link).SendAsync(message, Eventually.Deadline);
        await link.CloseAsync(Eventually.Deadline, null);
    }

    public async Task<ReceiverLink> ReceiveFromAsync(string address, Map? filters = null) =>
        (await ReceiveFromAsync(new() { Source = new Source { Address = address, FilterSet = filters } })).Link;

    public async Task<(ReceiverLink Link, Source Source)> ReceiveFromAsync(Attach attach)
    {
        attach.Target = new Target();
        var (link, response) = await AttachAsync(attach, receives: true);
        return ((ReceiverLink)link, (Source)response.Source);
    }

    /// <summary>Returns a link with the server's attach, or throws the error with which the server has refused it.</summary>
    public async Task<(Link Link, Attach Response)> AttachAsync(Attach attach, bool receives, string? name = null)
    {
        var attached = new TaskCompletionSource<Attach>(TaskCreationOptions.RunContinuationsAsynchronously);
        name ??= AmqpCluster.UniqueName("link");
        OnAttached onAttached = (ours, response) => _ = response.Source is not null && attached.TrySetResult(response);
        Link link = receives ? new ReceiverLink(Session, name, attach, onAttached) : new SenderLink(Session, name, attach, onAttached);
        link.AddClosedCallback((_, error) => attached.TrySetException(new AmqpException(error ?? new("closed"))));
        return (link, await attached.Task.WaitAsync(Eventually.Deadline));
    }

    /// <summary>Sends a request such as <c>GET /queues/q</c> to the management node.</summary>
    public async Task<(int Status, object? Body)> ManageAsync(string request, object? body = null)
    {
        if (requests is null)
        {
            requests = (SenderLink)(await AttachAsync(Paired(), receives: false, "pair")).Link;
            var receiver = (ReceiverLink)(await AttachAsync(Paired(), receives: true, "pair")).Link;
            receiver.Start(100, (_, message) => responses.Writer.TryWrite(message));
        }

        var id = AmqpCluster.UniqueName();
        var parts = request.Split(' ', 2);
        requests.Send(new(body) { Properties = new() { MessageId = id, Subject = parts[0], To = parts[1], ReplyTo = "$me" } }, null, null);
        var response = await responses.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
        Assert.Equal(id, response.Properties.CorrelationId);
        return (int.Parse(response.Properties.Subject), response.Body);

        static Attach Paired() => new()
        {
            SndSettleMode = SenderSettleMode.Settled,
            Source = new Source { Address = Node },
            Target = new Target { Address = Node },
            Properties = new() { [new Symbol("paired")] = true },
        };
    }

    public async ValueTask DisposeAsync()
    {
        await Session.Connection.CloseAsync(Eventually.Deadline, null);
        await rabbit!.DisposeAsync();
    }
}
