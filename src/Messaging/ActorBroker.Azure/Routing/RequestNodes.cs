using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Routing;

/// <summary>The nodes that take requests. Each kind states the status of a response in its own way.</summary>
internal enum RequestStyle
{
    /// <summary>A node that needs no credentials, such as <c>$cbs</c>.</summary>
    Open,

    /// <summary>An entity's management node, whose responses can be large.</summary>
    Entity,

    /// <summary>RabbitMQ's management node.</summary>
    Http,
}

/// <summary>Connects the request links and the response links of one connection, as <c>$cbs</c> and management nodes use them.</summary>
internal sealed class RequestNodes(ConnectionErrors errors)
{
    /// <summary>The number of requests that run concurrently. Each can fetch a large response.</summary>
    private const int MaxRunning = 128;

    /// <summary>The size of the responses that the client has not taken, at which further requests fail.</summary>
    private const int MaxWaitingBytes = 16 << 20;

    /// <summary>The same limit for one link of a node that needs no credentials.</summary>
    private const int MaxOpenWaitingBytes = 256 * 1024;

    private const string Paired = "paired";

    private readonly Dictionary<string, List<ResponseSource>> sources = new(StringComparer.OrdinalIgnoreCase);
    private readonly Queue<TaskCompletionSource> queued = [];
    private int running;
    private long waitingBytes;

    /// <summary>Returns whether a link is one half of a pair with the same name, which carries requests and their responses.</summary>
    public static bool IsPaired(Attach request) => request.Properties.Find(Paired) is true;

    /// <summary>Returns the properties of the server's attach.</summary>
    public static Fields? PropertiesOf(Attach request) => IsPaired(request) ? new() { [new Symbol(Paired)] = true } : null;

    /// <param name="link">The link's session and name.</param>
    public LinkTarget OpenTarget(
        string path, (ushort Channel, string Name) link, int maxBytes, RequestStyle style,
        Func<ManagementRequest, Task<NodeResponse>> run) => new RequestTarget(this, path, link, maxBytes, style, run);

    public LinkSource OpenSource(string path, ushort channel, ISourceLink link)
    {
        var source = new ResponseSource(this, path, channel, link);
        (sources.GetValueOrDefault(path) ?? (sources[path] = [])).Add(source);
        return source;
    }

    /// <summary>.NET's reply-to is the link's target, JavaScript's is its name, and Python sends none.</summary>
    private ResponseSource FindSource(string path, ushort channel, string? replyTo) =>
        sources.GetValueOrDefault(path)?.MaxBy(source => (source.IsNamed(replyTo) ? 2 : 0) + (source.Channel == channel ? 1 : 0))
        ?? throw new ConditionException(Conditions.NotFound, $"Attach a link that receives from '{path}' before sending a request.");

    private async Task<NodeResponse> LimitAsync(Func<Task<NodeResponse>> run)
    {
        if (++running > MaxRunning)
        {
            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            queued.Enqueue(turn);
            await turn.Task;
        }

        try
        {
            return await (waitingBytes < MaxWaitingBytes ? run() : throw Backlogged());
        }
        finally
        {
            running--;
            if (queued.TryDequeue(out var next))
            {
                next.SetResult();
            }
        }
    }

    private static ConditionException Backlogged() => new(Conditions.ServerBusy, "The client has not received its earlier responses.", 503);

    private async Task<byte[]> RespondAsync(ManagementRequest request, RequestStyle style, Func<ManagementRequest, Task<NodeResponse>> run)
    {
        var (status, description, condition) = style == RequestStyle.Entity
            ? ("statusCode", "statusDescription", "errorCondition")
            : ("status-code", "status-description", "error-condition");
        try
        {
            var response = await (style == RequestStyle.Open ? run(request) : LimitAsync(() => run(request)));
            var properties = new Map { [status] = response.Status, [description] = $"{(System.Net.HttpStatusCode)response.Status}" };
            return style == RequestStyle.Http ? EncodeHttp(request, response) : Encode(request, properties, response.Body);
        }
        catch (Exception error)
        {
            var known = errors.Translate(error);
            var properties = new Map { [status] = known.Status, [description] = known.Message, [condition] = new Symbol(known.Condition) };
            return style == RequestStyle.Http
                ? EncodeHttp(request, new(null, known.Status) { Value = known.Message })
                : Encode(request, properties, null);
        }
    }

    private static byte[] EncodeHttp(ManagementRequest request, NodeResponse response) =>
        Encode(request, new() { ["http:response"] = "1.1" }, response.Body ?? response.Value, subject: $"{response.Status}");

    private static byte[] Encode(ManagementRequest request, Map properties, object? body, string? subject = null)
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        MessageSections.PutDescriptor(buffer, SectionKind.Properties);
        buffer.PutValue(new[] { null, null, null, subject, null, request.MessageId });
        MessageSections.PutDescriptor(buffer, SectionKind.ApplicationProperties);
        buffer.PutValue(properties);
        MessageSections.PutDescriptor(buffer, SectionKind.Value);
        buffer.PutValue(body);
        return buffer.Written().ToArray();
    }

    private sealed class RequestTarget(
        RequestNodes nodes, string path, (ushort Channel, string Name) link, int maxBytes, RequestStyle style,
        Func<ManagementRequest, Task<NodeResponse>> run) : LinkTarget
    {
        public override int MaxMessageBytes => maxBytes;

        public override void Receive(ReadOnlySpan<byte> payload, IIncomingDelivery delivery)
        {
            var request = ManagementRequest.Decode(payload) with { TransactionId = delivery.TransactionId };
            var source = nodes.FindSource(path, link.Channel, request.ReplyTo is "$me" ? link.Name : request.ReplyTo);

            var isFull = style == RequestStyle.Open ? source.Bytes >= MaxOpenWaitingBytes : nodes.waitingBytes >= 2 * MaxWaitingBytes;
            _ = delivery.CompleteAfterAsync(isFull ? throw Backlogged() : RespondAsync(request, source));
        }

        private async Task RespondAsync(ManagementRequest request, ResponseSource source) =>
            source.Add(await nodes.RespondAsync(request, style, run));
    }

    private sealed class ResponseSource(RequestNodes nodes, string path, ushort channel, ISourceLink link) : LinkSource
    {
        private readonly Queue<byte[]> responses = [];

        public ushort Channel => channel;

        public long Bytes { get; private set; }

        public override bool HasBacklog => responses.Count > 0;

        public bool IsNamed(string? name) =>
            name is not null && (name == link.Request.LinkName || name == (link.Request.Target as Target)?.Address);

        public void Add(byte[] response)
        {
            if (!link.Closing.IsCancellationRequested)
            {
                responses.Enqueue(response);
                Count(response.Length);
                link.Wake();
            }
        }

        public override void Pump()
        {
            while (link.CanSend && responses.TryDequeue(out var response))
            {
                Count(-response.Length);
                link.Send(response);
            }
        }

        public override Task CloseAsync()
        {
            Count(-Bytes);
            nodes.sources[path].Remove(this);
            if (nodes.sources[path].Count == 0)
            {
                nodes.sources.Remove(path);
            }

            return Task.CompletedTask;
        }

        private void Count(long change) => (Bytes, nodes.waitingBytes) = (Bytes + change, nodes.waitingBytes + change);
    }
}
