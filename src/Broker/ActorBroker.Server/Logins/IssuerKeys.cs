using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Server.Logins;

/// <summary>
/// The public keys of a token issuer (RFC 7517), from a file or over HTTP. They are loaded at the first authentication
/// and then on a timer. A token with an unknown key triggers a reload, at most once a minute. If a reload fails, the
/// known keys stay valid, so that an outage of the issuer does not lock out all clients.
/// </summary>
internal sealed class IssuerKeys(Uri source, OAuthBearerOptions options, ILogger log, TimeProvider time) : IDisposable
{
    /// <summary>A document with more is no list of keys.</summary>
    private const int MostBytes = 1024 * 1024;

    private const long ForUnknownKeyMs = 60_000;

    /// <summary>After a failure, before the next try.</summary>
    private const long PauseMs = 1_000;

    /// <summary>The longest delay of the timer after a failed reload.</summary>
    private const long MaxRetryDelayMs = 10_000;

    /// <summary>The handler never follows a redirect from HTTPS to HTTP.</summary>
    private const int MaxRedirects = 20;

    private readonly Lock gate = new();
    private readonly Lazy<HttpClient> http = new(() => new HttpClient(
        new SocketsHttpHandler { MaxAutomaticRedirections = MaxRedirects, PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        MaxResponseContentBufferSize = MostBytes,
        Timeout = TimeSpan.FromMilliseconds(options.JwksTimeoutMs),
    });
    private volatile IReadOnlyList<SecurityKey> keys = [];
    private Task? reading;
    private ITimer? timer;
    private bool isDisposed;
    private MonotonicTime? triedAt;

    /// <param name="id">The key that a token names; null when it names none.</param>
    /// <returns>All keys, among which that one need not be.</returns>
    public async ValueTask<IReadOnlyList<SecurityKey>> GetAsync(string? id, CancellationToken cancellation)
    {
        if (Start(id) is { } reading)
        {
            await reading.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return keys;
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }

        if (http.IsValueCreated)
        {
            http.Value.Dispose();
        }
    }

    /// <returns>The reload to wait for, or null to use the current keys.</returns>
    private Task? Start(string? id)
    {
        lock (gate)
        {
            if (keys.Any(key => string.IsNullOrEmpty(id) || key.KeyId == id))
            {
                return null;
            }

            var now = MonotonicTime.Of(time);
            if (reading is null && (triedAt is not { } tried || now - tried >= (keys.Count == 0 ? PauseMs : ForUnknownKeyMs)))
            {
                triedAt = now;
                Reload();
            }

            return reading;
        }
    }

    private void Reload()
    {
        lock (gate)
        {
            reading ??= isDisposed ? null : Task.Run(ReadAsync);
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            var text = await (source.IsFile ? ReadFileAsync() : http.Value.GetStringAsync(source)).ConfigureAwait(false);
            var loaded = Parse(text);
            if (Complete(loaded, options.JwksRefreshMs) && loaded.Count == 0)
            {
                LoginTrace.KeysUnreadable(log, source, "the key set contains no signing keys", 0);
            }
        }
        catch (Exception error)
        {
            // The document is untrusted input, and the parser does not document its exceptions.
            if (Complete(keys, Math.Min(Math.Max(options.JwksRefreshMs, PauseMs), MaxRetryDelayMs)))
            {
                LoginTrace.KeysUnreadable(log, source, error.Message, keys.Count);
            }
        }
    }

    /// <summary>Publishes the keys and schedules the next reload. Returns false after disposal.</summary>
    private bool Complete(IReadOnlyList<SecurityKey> current, long delayMs)
    {
        lock (gate)
        {
            (keys, reading) = (current, null);
            timer?.Dispose();
            var delay = TimeSpan.FromMilliseconds(Math.Min(delayMs, int.MaxValue));
            timer = isDisposed ? null : time.CreateTimer(_ => Reload(), null, delay, Timeout.InfiniteTimeSpan);
            return !isDisposed;
        }
    }

    /// <summary>An empty key set withdraws all keys. Any other JSON, such as an error response, is a failure.</summary>
    private static List<SecurityKey> Parse(string text)
    {
        var set = new JsonWebKeySet(text);
        return set.Keys.Count > 0 || (JsonElement.Parse(text).TryGetProperty("keys", out var list) && list.ValueKind == JsonValueKind.Array)
            ? [.. set.GetSigningKeys()]
            : throw new IOException("the document has no \"keys\" array");
    }

    private async Task<string> ReadFileAsync()
    {
        var file = new FileInfo(source.LocalPath);
        return file.Length <= MostBytes ? await Task.Run(() => TextInput.ReadText(file.FullName)).ConfigureAwait(false)
            : throw new IOException($"{file.FullName} is too large to be a key set");
    }
}
