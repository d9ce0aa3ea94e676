using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Administration.Sending;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Queues;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.EventGrid;

/// <summary>One request of pull delivery. Locks belong to the entity, so each request can go to any node.</summary>
/// <param name="recheck">Throws if the request's credential or permission is no longer valid.</param>
internal sealed class PullCall(ServiceRequest request, QueueService queues, EntityHandle subscription, Func<Task> recheck)
    : IDeliveryObserver
{
    private const int MaxEvents = 100;

    /// <summary>A response ends with the event that exceeds this size.</summary>
    private const int MaxResponseBytes = 1 << 20;

    private static readonly int[] ReleaseDelays = [0, 10, 60, 600, 3600];

    private readonly List<QueueDelivery> received = [];
    private readonly TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="action">The end of the path, in lower case.</param>
    /// <returns>The response's JSON.</returns>
    public async Task<ReadOnlyMemory<byte>> RunAsync(string action) => action switch
    {
        "receive" => await ReceiveAsync(),
        "acknowledge" => await ChangeAsync(tokens => SettleAsync(tokens, new(default, BusOutcome.Complete))),
        "reject" => await ChangeAsync(tokens => SettleAsync(
            tokens, new(default, BusOutcome.DeadLetter, BusRecords.Reason("Rejected", "A receiver has rejected the event.")))),
        "release" => await ChangeAsync(tokens => SettleAsync(tokens, new(default, BusOutcome.Abandon) { RetryAtMs = ReadReleaseTime() })),
        _ => await ChangeAsync(RenewAsync),
    };

    void IDeliveryObserver.OnDeliveries(QueueReceiver receiver, QueueDelivery[] deliveries)
    {
        lock (received)
        {
            received.AddRange(deliveries);
        }

        arrived.TrySetResult();
    }

    void IDeliveryObserver.OnCanceled(QueueReceiver receiver, string reason) => arrived.TrySetResult();

    private static JsonObject Failure(string token, string code, string message) =>
        new() { ["lockToken"] = token, ["error"] = new JsonObject { ["code"] = code, ["message"] = message } };

    private async Task<ReadOnlyMemory<byte>> ReceiveAsync()
    {
        var (count, waitSeconds) = (Parameter("maxEvents", 1, MaxEvents) ?? 1, Parameter("maxWaitTime", 10, 120) ?? 60);
        using var ending = request.CreateStreamCancellation();
        using var timeout = queues.Context.Time.Timeout(TimeSpan.FromSeconds(waitSeconds), ending.Token);
        var receiver = subscription.OpenReceiver();
        try
        {
            await receiver.SubscribeAsync(new() { Bus = new() }, this);
            receiver.Grant(count, MaxResponseBytes);
            await arrived.Task.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            // The deliveries that were in flight precede the reply, and their locks outlast the receiver.
            await receiver.CloseAsync();
        }

        QueueDelivery[] deliveries;
        lock (received)
        {
            deliveries = [.. received];
        }

        try
        {
            request.Cancellation.ThrowIfCancellationRequested();
            await recheck();
        }
        catch when (deliveries is not [])
        {
            // The client has left, or has lost its access while it waited.
            var releases = deliveries.Select(static one => new LockSettlement(one.Note.Bus!.LockToken, BusOutcome.Release));
            queues.Outlets.Queues.Of(subscription.Queue).Call(new ChangeEntity([.. releases], []), static (_, _) => { });
            throw;
        }

        var response = deliveries is [] && receiver.EndError is { } error ? throw error : await WriteAsync(deliveries);
        await EntitySender.ThrottleAsync(queues.Context, request.Caller, isProduce: false, response.Length);
        return response;
    }

    /// <summary>Writes the events. One that is not a CloudEvent and cannot become one is a dead letter.</summary>
    private async Task<ReadOnlyMemory<byte>> WriteAsync(QueueDelivery[] deliveries)
    {
        var buffer = new ArrayBufferWriter<byte>();
        List<LockSettlement> invalid = [];
        await using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        writer.WriteStartArray("value");
        foreach (var delivery in deliveries)
        {
            var token = delivery.Note.Bus!.LockToken;
            try
            {
                var json = GridEvent.Of(delivery.Message).Root.ValueKind == JsonValueKind.Object
                    ? OutgoingEvent.Of(delivery, GridSchema.CloudEvents).Json
                    : throw new FormatException("The message is not a JSON object.");
                writer.WriteStartObject();
                writer.WriteStartObject("brokerProperties");
                writer.WriteString("lockToken", token.ToString("N"));
                writer.WriteNumber("deliveryCount", delivery.Note.Returns + 1L);
                writer.WriteEndObject();
                writer.WritePropertyName("event");
                writer.WriteRawValue(json.Span, skipInputValidation: true);
                writer.WriteEndObject();
            }
            catch (FormatException error)
            {
                var failure = new DeliveryFailure("BadRequest", error.Message) { IsFinal = true };
                invalid.Add(failure.ToSettlement(token, delivery.Note.Returns, queues.Shared.NowMs));
            }
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
        await writer.FlushAsync();
        await (invalid is [] ? Task.CompletedTask : subscription.SettleAsync([.. invalid]));
        return buffer.WrittenMemory;
    }

    /// <param name="change">Changes the locks, and returns those that were lost.</param>
    private async Task<ReadOnlyMemory<byte>> ChangeAsync(Func<Guid[], Task<IEnumerable<Guid>>> change)
    {
        var list = GridEvent.FieldOf(JsonElement.Parse(await request.ReadBodyAsync()), "lockTokens");
        var texts = list.ValueKind == JsonValueKind.Array && list.GetArrayLength() is > 0 and <= MaxEvents
            ? list.EnumerateArray().Select(static one => GridEvent.TextOf(one) ?? "").Distinct().ToList()
            : throw QueueException.Invalid($"The field lockTokens must be an array of 1 to {MaxEvents} tokens.");
        var tokens = texts.ConvertAll(static text => (Text: text, Id: Guid.TryParseExact(text, "N", out var id) ? id : default(Guid?)));
        var lost = (await change([.. tokens.Select(static one => one.Id).OfType<Guid>().Distinct()])).ToHashSet();
        JsonArray succeeded = [], failed = [];
        foreach (var (text, id) in tokens)
        {
            if (id is { } valid && !lost.Contains(valid))
            {
                succeeded.Add((JsonNode)text);
            }
            else
            {
                failed.Add((JsonNode)(id is null
                    ? Failure(text, "BadToken", "The lock token is malformed.")
                    : Failure(text, "TokenLost", "The lock has expired, or the event has already been settled.")));
            }
        }

        return System.Text.Encoding.UTF8.GetBytes(
            new JsonObject { ["failedLockTokens"] = failed, ["succeededLockTokens"] = succeeded }.ToJsonString());
    }

    private async Task<IEnumerable<Guid>> SettleAsync(Guid[] tokens, LockSettlement settlement) =>
        (await subscription.SettleAsync([.. tokens.Select(token => settlement with { Token = token })])).Select(index => tokens[index]);

    /// <summary>An entity renews all locks of a request or none, so each has its own.</summary>
    private async Task<IEnumerable<Guid>> RenewAsync(Guid[] tokens) => (await Task.WhenAll(tokens.Select(async Task<Guid?> (token) =>
    {
        try
        {
            await subscription.RenewLocksAsync([token]);
            return null;
        }
        catch (QueueException error) when (error.Kind == QueueError.MessageLockLost)
        {
            return token;
        }
    }))).OfType<Guid>();

    private long? ReadReleaseTime() => (Parameter("releaseDelayInSeconds", 0, ReleaseDelays[^1]) ?? 0) switch
    {
        0 => null,
        var seconds when ReleaseDelays.Contains(seconds) => queues.Shared.NowMs + (1000L * seconds),
        _ => throw QueueException.Invalid($"The parameter releaseDelayInSeconds must be one of {string.Join(", ", ReleaseDelays)}."),
    };

    private int? Parameter(string name, int min, int max) => request.Http.Request.Query[name] is not [.., var text] ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw QueueException.Invalid($"The parameter {name} must be a whole number from {min} to {max}.");
}
