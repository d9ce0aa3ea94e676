using ActorBroker.Client.Serdes;
using ActorBroker.Model;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The schemas of the keys, values or headers in one request. This class is not thread-safe.</summary>
/// <param name="isRequired">Whether an unavailable registry fails the request, instead of leaving records undecoded.</param>
internal sealed class SchemaCache(RecordCodec? codec, TopicField field, bool isRequired)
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

    public async ValueTask<DisplaySchema?> FindAsync(RecordFrame? frame, CancellationToken cancellation)
    {
        if (codec is null || frame?.LikelyPointer is not { } address)
        {
            return null;
        }

        var now = codec.Time.NowMs();
        if (now >= expiresMs)
        {
            entries.Clear();
            (expiresMs, misses, isUnavailable) = (now + LifetimeMs, 0, false);
        }

        if (!entries.TryGetValue(address, out var schema) && !isUnavailable)
        {
            schema = await LoadAsync(address, cancellation).ConfigureAwait(false);
            WaitedMs += codec.Time.NowMs() - now;
            misses += schema is null ? 1 : 0;
            if (entries.Count < MaxEntries)
            {
                entries[address] = schema;
            }
        }

        return schema is not null && frame.Value.Header is { } header ? schema with { Header = header } : schema;
    }

    private async ValueTask<DisplaySchema?> LoadAsync(SchemaPointer address, CancellationToken cancellation)
    {
        using var timeout = codec!.Time.Timeout(isRequired ? Timeout.Infinite : OptionalTimeoutMs, cancellation);
        try
        {
            var found = await codec.FindAsync(field, address, loadedOnly: misses >= MaxMisses, timeout.Token).ConfigureAwait(false);
            return found is null ? null : DisplaySchema.Create(found, found.Id > 0 ? $"id {found.Id}" : $"guid {address.Guid}");
        }
        catch (Exception error) when (error is FormatException
            or SchemaRegistryException { IsNotFound: true } or SchemaRegistryException { InnerException: ServiceException { Status: 403 } })
        {
            return null; // The user may still read the record's bytes.
        }
        catch (Exception error)
            when (error is SchemaRegistryException or OperationCanceledException && !isRequired && !cancellation.IsCancellationRequested)
        {
            isUnavailable = true;
            return null;
        }
        catch (SchemaRegistryException error)
        {
            throw SchemaRegistry.ProblemOf(error);
        }
    }
}
