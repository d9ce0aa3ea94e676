using ActorBroker.Model.Services;
using ActorBroker.Records;

namespace ActorBroker.Server.Producing;

/// <summary>Validates the batches of one request of any protocol. It lets the registry catch up at most once.</summary>
internal sealed class SchemaAdmission(ISchemaValidator? validator)
{
    /// <summary>Leaves threads for replication and for other topics, however many connections send payloads to decode.</summary>
    private static readonly SemaphoreSlim Decoders = new(Math.Max(1, Environment.ProcessorCount / 2));

    private Task? catchUp;

    /// <summary>Returns the first invalid records of a batch.</summary>
    /// <exception cref="IOException">The registry is unavailable.</exception>
    public async Task<List<RecordError>> FindErrorsAsync(BatchSchemaCheck check, CancellationToken timeout)
    {
        if (await CheckAsync(check, timeout).ConfigureAwait(false) is { } errors)
        {
            return errors;
        }

        await (catchUp ??= CatchUpAsync(timeout)).ConfigureAwait(false);
        return await CheckAsync(check, timeout).ConfigureAwait(false) ?? throw new IOException("The schema registry is restarting.");
    }

    private async Task<List<RecordError>?> CheckAsync(BatchSchemaCheck check, CancellationToken timeout)
    {
        var hasCaughtUp = catchUp is { IsCompletedSuccessfully: true };
        if (!check.DecodesPayload)
        {
            return check.FindErrors(hasCaughtUp, timeout);
        }

        await Decoders.WaitAsync(timeout).ConfigureAwait(false);
        try
        {
            return check.FindErrors(hasCaughtUp, timeout);
        }
        finally
        {
            Decoders.Release();
        }
    }

    private async Task CatchUpAsync(CancellationToken timeout)
    {
        if (validator is null)
        {
            throw new IOException("This node has no schema registry. Set registry.enabled = true, or disable the topic's validation.");
        }

        try
        {
            // Yields, so that validation never continues on a thread of the registry.
            await validator.CatchUpAsync(timeout).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (OperationCanceledException error)
        {
            throw new IOException("The schema registry did not respond in time. Check that its topic has a leader.", error);
        }
    }
}
