using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Http.Headers;
using System.Threading.Channels;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Telemetry;

/// <summary>
/// Sends clients' metrics on by OTLP over HTTP. Nobody waits for the end point: what it does not take in time stays in memory up to a limit, and what comes then is dropped and counted.
/// </summary>
public sealed class OtlpClientMetrics : IClientMetricsReceiver, IAsyncDisposable
{
    private const int MostBytesAtOnce = 4 * 1024 * 1024;

    /// <summary>Requests with the same metrics before they are given up; between two of them is <see cref="Pause"/>.</summary>
    private const int Tries = 5;

    private readonly ClientMetricsOptions options;
    private readonly Uri endpoint;
    private readonly NodeId node;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly HttpClient http;
    private readonly Channel<byte[]> waiting = Channel.CreateUnbounded<byte[]>(new UnboundedChannelOptions { SingleReader = true });
    private readonly CancellationTokenSource ending = new();
    private readonly Meter meter = new("ActorBroker.ClientMetrics");
    private readonly Counter<long> droppedPushes;
    private readonly Task sending;
    private long waitingBytes;
    private long untold;
    private string? problem;

    /// <param name="options">With an end point.</param>
    public OtlpClientMetrics(ClientMetricsOptions options, NodeId node, ILogger logger, TimeProvider time)
    {
        (this.options, this.node, this.logger, this.time) = (options, node, logger, time);
        endpoint = options.OtlpEndpoint ?? throw new ArgumentException("no endpoint is configured", nameof(options));
        http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) }) { Timeout = TimeSpan.FromMilliseconds(options.OtlpTimeoutMs) };
        droppedPushes = meter.CreateCounter<long>("actorbroker.client-metrics.dropped", "{push}",
            "Client metric pushes dropped because the receiver did not accept them in time");
        sending = Task.Run(SendAllAsync);
    }

    /// <summary>Before the same metrics are sent again.</summary>
    internal TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long the end of the node waits for what is still to be sent.</summary>
    internal TimeSpan EndTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Bytes that wait for the end point, or are on their way to it.</summary>
    public long WaitingBytes => Volatile.Read(ref waitingBytes);

    public void Receive(ClientMetricsPush push)
    {
        if (WaitingBytes >= options.QueueMaxBytes)
        {
            Drop(1);
            return;
        }

        var message = OtlpMessage.Of(push, node.Value);
        if (Interlocked.Add(ref waitingBytes, message.Length) > options.QueueMaxBytes || !waiting.Writer.TryWrite(message))
        {
            Interlocked.Add(ref waitingBytes, -message.Length);
            Drop(1);
        }
    }

    /// <summary>Sends what waits, as far as <see cref="EndTimeout"/> allows.</summary>
    public async ValueTask DisposeAsync()
    {
        waiting.Writer.TryComplete();
        ending.CancelAfter(EndTimeout);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        http.Dispose();
        meter.Dispose();
        ending.Dispose();
    }

    private async Task SendAllAsync()
    {
        var messages = new List<byte[]>();
        while (await waiting.Reader.WaitToReadAsync().ConfigureAwait(false) && !ending.IsCancellationRequested)
        {
            messages.Clear();
            var bytes = 0;
            while (bytes < MostBytesAtOnce && waiting.Reader.TryRead(out var message))
            {
                messages.Add(message);
                bytes += message.Length;
            }

            if (!await TrySendAsync(messages).ConfigureAwait(false))
            {
                Drop(messages.Count);
            }

            Interlocked.Add(ref waitingBytes, -bytes);
            if (Interlocked.Exchange(ref untold, 0) is > 0 and var missing)
            {
                TelemetryTrace.Dropped(logger, missing, endpoint);
            }
        }
    }

    private async Task<bool> TrySendAsync(List<byte[]> messages)
    {
        for (var left = Tries - 1; ; left--)
        {
            var (found, mayTryAgain) = await PostAsync(messages).ConfigureAwait(false);
            if (found is not null && found != problem)
            {
                TelemetryTrace.Failed(logger, endpoint, found);
            }

            problem = found;
            if (found is null || !mayTryAgain || left == 0 || ending.IsCancellationRequested)
            {
                return found is null;
            }

            await Task.Delay(Pause, time, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>What was in the way; null when they are delivered.</returns>
    private async Task<(string? Problem, bool MayTryAgain)> PostAsync(List<byte[]> messages)
    {
        using var body = new MemoryStream();
        messages.ForEach(message => body.Write(message));
        using var request = new HttpRequestMessage(HttpMethod.Post, endpoint) { Content = new ByteArrayContent(body.GetBuffer(), 0, (int)body.Length) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
        foreach (var (name, value) in options.OtlpHeaders)
        {
            request.Headers.TryAddWithoutValidation(name, value.Value);
        }

        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ending.Token).ConfigureAwait(false);
            return response.IsSuccessStatusCode ? (null, false)
                : ($"it returned {(int)response.StatusCode} {response.ReasonPhrase}",
                    response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError);
        }
        catch (OperationCanceledException)
        {
            return (ending.IsCancellationRequested ? "the node is stopping" : $"it did not respond within {options.OtlpTimeoutMs} ms",
                true);
        }
        catch (HttpRequestException error)
        {
            return (error.Message, true);
        }
    }

    private void Drop(long count)
    {
        Interlocked.Add(ref untold, count);
        droppedPushes.Add(count);
    }
}
