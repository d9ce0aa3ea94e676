using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Model;
using ActorBroker.Model.Text;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Sends the handshakes and the events of one subscription to its URL.</summary>
internal sealed class Webhook : IEventDestination
{
    /// <summary>Azure Functions consents only to Azure's origins.</summary>
    private const string Origin = "eventgrid.azure.net";

    private const int MaxHandshakeBytes = 64 * 1024;
    private const int MaxHeaderLength = 4096;

    private readonly ServiceContext context;
    private readonly HttpMessageInvoker http;
    private readonly BusEntity subscription;
    private readonly GridSettings settings;
    private readonly string name;
    private readonly Uri url;

    /// <exception cref="Model.Security.EncryptionException">The node lacks the key of the secrets.</exception>
    public Webhook(ServiceContext context, HttpMessageInvoker http, BusEntity subscription)
    {
        (this.context, this.http, this.subscription) = (context, http, subscription);
        settings = subscription.Grid!.MapSecrets(context.Node.Keys.Decrypt);
        name = GridSettings.NamesOf(subscription).Subscription!.ToUpperInvariant();
        url = new(settings.Target + settings.Query?.Value);
    }

    public static TimeSpan Timeout => TimeSpan.FromSeconds(30);

    public Task<DeliveryFailure?> SendAsync(OutgoingEvent outgoing, CancellationToken cancellation)
    {
        var request = outgoing.Schema == GridSchema.CloudEvents
            ? Post(outgoing.Json, OutgoingEvent.CloudEventType)
            : Post(outgoing.ToArray(), "application/json");
        AddHeaders(request, outgoing.ListHeaders(name));
        AddHeaders(request, outgoing.ListProperties(settings.Properties));
        if (outgoing.Schema == GridSchema.CloudEvents)
        {
            AddHeaders(request, [new("Origin", Origin), new("WebHook-Request-Origin", Origin)]);
        }

        return ExchangeAsync(request, (response, _) => new(Judge(response)), cancellation);
    }

    /// <summary>Asks the receiver for its consent, and returns null if it has given it.</summary>
    /// <param name="schema">The schema of the deliveries; null if it varies.</param>
    public Task<DeliveryFailure?> HandshakeAsync(GridSchema? schema, CancellationToken cancellation)
    {
        var now = context.Time.GetUtcNow();
        var code = GridUrls.CreateCode(subscription, now.ToUnixTimeMilliseconds());
        var callback = GridUrls.OfValidation(context, subscription, code);
        var credentials = from property in settings.Properties ?? []
                          where property.Secret is not null
                          select KeyValuePair.Create(property.Name, property.Secret!.Value);
        if (schema == GridSchema.CloudEvents)
        {
            var options = new HttpRequestMessage(HttpMethod.Options, url);
            AddHeaders(options, [new("WebHook-Request-Origin", Origin), .. credentials]);
            AddHeaders(options, callback is null ? [] : [new("WebHook-Request-Callback", callback)]);
            return ExchangeAsync(options, static (response, _) => new(JudgeOrigin(response)), cancellation);
        }

        var validation = new JsonObject
        {
            ["id"] = Guid.NewGuid(),
            ["topic"] = TopicIdOf(GridSettings.NamesOf(subscription).Topic),
            ["subject"] = "",
            ["data"] = new JsonObject { ["validationCode"] = code, ["validationUrl"] = callback },
            ["eventType"] = "Microsoft.EventGrid.SubscriptionValidationEvent",
            ["eventTime"] = now.UtcDateTime,
            ["metadataVersion"] = "1",
            ["dataVersion"] = "2",
        };
        var request = Post(System.Text.Encoding.UTF8.GetBytes($"[{validation.ToJsonString()}]"), "application/json");
        AddHeaders(request,
        [
            new("aeg-event-type", "SubscriptionValidation"), new("aeg-subscription-name", name), new("aeg-delivery-count", "0"),
            new(OutgoingEvent.DataVersion, "2"), new("aeg-metadata-version", "1"), .. credentials,
        ]);
        return ExchangeAsync(request, (response, token) => JudgeEchoAsync(response, code, token), cancellation);
    }

    /// <summary>Returns the value of an event's field <c>topic</c>, which has the form of Azure's resource ids.</summary>
    public static string TopicIdOf(string topic) =>
        $"/subscriptions/{Guid.Empty}/resourceGroups/actorbroker/providers/Microsoft.EventGrid/topics/{topic}";

    public ValueTask DisposeAsync() => default;

    /// <summary>A value can come from an event, so it must not be able to start another header.</summary>
    private static void AddHeaders(HttpRequestMessage request, IEnumerable<KeyValuePair<string, string>> headers)
    {
        foreach (var (header, value) in headers)
        {
            var text = value.Length > MaxHeaderLength || value.AsSpan().ContainsAnyInRange('\0', '\x1f')
                ? string.Concat(value.Take(MaxHeaderLength).Select(static letter => char.IsControl(letter) ? ' ' : letter))
                : value;
            request.Headers.TryAddWithoutValidation(header, text);
        }
    }

    private static DeliveryFailure Rejection(HttpResponseMessage response, string advice = "") => new(
        (int)response.StatusCode switch
        {
            408 => "TimedOut",
            413 => "PayloadTooLarge",
            429 or 503 => "Busy",
            _ => $"{response.StatusCode}",
        },
        $"it responded with status {(int)response.StatusCode}{advice}");

    private static DeliveryFailure? JudgeOrigin(HttpResponseMessage response) =>
        response.Headers.TryGetValues("WebHook-Allowed-Origin", out var origins)
        && origins.Any(static origin => origin.Trim() == "*" || origin.Trim().Equals(Origin, StringComparison.OrdinalIgnoreCase))
            ? null
            : Rejection(response, $" to OPTIONS, without the header WebHook-Allowed-Origin: {Origin}");

    private static async ValueTask<DeliveryFailure?> JudgeEchoAsync(HttpResponseMessage response, Guid code, CancellationToken cancellation)
    {
        if (response.StatusCode != HttpStatusCode.OK)
        {
            return Rejection(response, " instead of 200");
        }

        await response.Content.LoadIntoBufferAsync(MaxHandshakeBytes, cancellation);
        try
        {
            var body = JsonElement.Parse(TextInput.Decode(await response.Content.ReadAsByteArrayAsync(cancellation)));
            if (Guid.TryParse(GridEvent.TextOf(GridEvent.FieldOf(body, "validationResponse")), out var echo) && echo == code)
            {
                return null;
            }
        }
        catch (JsonException)
        {
            // The receiver may still open the validation URL.
        }

        return Rejection(response, ", without the validationCode as validationResponse, and has not opened the validationUrl");
    }

    private DeliveryFailure? Judge(HttpResponseMessage response) => (int)response.StatusCode switch
    {
        >= 200 and <= 204 => null,
        400 or 401 or 403 or 413 => Rejection(response) with { IsFinal = true },
        >= 300 and < 400 => Rejection(response, ", and redirects are not followed"),
        408 => Rejection(response) with { MinDelay = TimeSpan.FromMinutes(2) },
        429 => Rejection(response) with { MinDelay = DelayOf(response.Headers.RetryAfter) },
        503 => Rejection(response) with { MinDelay = TimeSpan.FromSeconds(30) },
        _ => Rejection(response),
    };

    private TimeSpan DelayOf(RetryConditionHeaderValue? header) => header?.Delta ?? header?.Date - context.Time.GetUtcNow() ?? default;

    private HttpRequestMessage Post(ReadOnlyMemory<byte> body, string type) =>
        new(HttpMethod.Post, url) { Content = new ReadOnlyMemoryContent(body) { Headers = { ContentType = new(type, "utf-8") } } };

    /// <summary>The response's body is read only by <paramref name="judge"/>, so an endless one costs no memory.</summary>
    private async Task<DeliveryFailure?> ExchangeAsync(
        HttpRequestMessage request, Func<HttpResponseMessage, CancellationToken, ValueTask<DeliveryFailure?>> judge,
        CancellationToken cancellation)
    {
        using var sent = request;
        using var timeout = context.Time.Timeout(Timeout, cancellation);
        try
        {
            using var response = await http.SendAsync(sent, timeout.Token);
            return await judge(response, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new("TimedOut", $"it did not respond within {Timeout.TotalSeconds} seconds");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            var kind = (error as HttpRequestException)?.HttpRequestError;
            return new(kind == HttpRequestError.NameResolutionError ? "ResolutionError" : "SocketError", Describe(error))
            {
                // Once a receiver has seen an event, the failure may be that event's.
                IsOutage = kind is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError,
            };
        }

        // The message about an invalid response would quote it, and the receiver need not be one that the user may read.
        static string Describe(Exception error) => (error as HttpRequestException)?.HttpRequestError switch
        {
            HttpRequestError.InvalidResponse => "its response is not valid HTTP",
            HttpRequestError.ConfigurationLimitExceeded => "its response is too large",
            _ => TextInput.Excerpt(error.GetBaseException().Message.TrimEnd('.'), 200),
        };
    }
}
