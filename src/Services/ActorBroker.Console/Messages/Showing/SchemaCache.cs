using ActorBroker.Http;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The schemas of the keys, values or headers in one request. This class is not thread-safe.</summary>
/// <param name="isRequired">Whether an unavailable registry fails the request, instead of leaving records undecoded.</param>
internal sealed class SchemaCache(ISchemaLookup? lookup, string subject, bool isRequired)
{
    /// <summary>Binary data such as a 64-bit key can resemble a different id in every record.</summary>
    private const int MaxMisses = 32;

    private const int MaxEntries = 1_000;

    /// <summary>A live tail must notice new schemas, changed permissions and a recovered registry.</summary>
    private const int LifetimeMs = 30_000;

    private const int OptionalTimeoutMs = 5_000;

    private readonly Dictionary<SchemaPointer, DisplaySchema?> entries = [];
    private long expiresMs;
    private int misses;
    private bool isUnavailable;

    /// <summary>Gets the total time spent waiting for the registry.</summary>
    public long WaitedMs { get; private set; }

    public async ValueTask<DisplaySchema?> FindAsync(
        ReadOnlyMemory<byte>? payload, ReadOnlyMemory<byte>? header, CancellationToken cancellation)
    {
        if (lookup is null || RecordPointers.Read(payload, header) is not { } address)
        {
            return null;
        }

        var now = Environment.TickCount64;
        if (now >= expiresMs)
        {
            entries.Clear();
            (expiresMs, misses, isUnavailable) = (now + LifetimeMs, 0, false);
        }

        if (!entries.TryGetValue(address, out var schema) && !isUnavailable)
        {
            schema = await LoadAsync(address, cancellation).ConfigureAwait(false);
            WaitedMs += Environment.TickCount64 - now;
            misses += schema is null ? 1 : 0;
            if (entries.Count < MaxEntries)
            {
                entries[address] = schema;
            }
        }

        return schema is not null && header is { } value ? schema with { HeaderIndexes = value[address.Length..] } : schema;
    }

    private async ValueTask<DisplaySchema?> LoadAsync(SchemaPointer address, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(isRequired ? Timeout.Infinite : OptionalTimeoutMs);
        try
        {
            return await lookup!.FindAsync(address, subject, cachedOnly: misses >= MaxMisses, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error)
            when (error is HttpProblem or OperationCanceledException && !isRequired && !cancellation.IsCancellationRequested)
        {
            isUnavailable = true;
            return null;
        }
    }
}
