namespace ActorBroker.Metadata.Decisions;

/// <summary>Whether a client may create or delete more partitions just now (KIP-599).</summary>
internal sealed class MutationQuotas(ControllerOptions options)
{
    private static readonly Verdict Exceeded = new(MetadataError.ThrottlingQuotaExceeded, "The throttling quota has been exceeded.");

    /// <summary>Counts partitions of one topic. A strict client whose tokens are gone is refused; any other is told to wait afterwards.</summary>
    /// <param name="client">Null for the cluster itself, which has no quota.</param>
    public Verdict Take(Draft draft, MutatingClient? client, int partitions)
    {
        if (client is null || AppliedQuota.Find(draft.Image, QuotaKey.ControllerMutationRate, client.User, client.ClientId) is not { } quota)
        {
            return Verdict.Ok;
        }

        if (client.IsStrict && draft.Mutations.WaitMs(quota, draft.Now, options.MutationBurstMs) is var wait and > 0)
        {
            draft.ThrottleTimeMs = wait;
            return Exceeded;
        }

        draft.Mutations = draft.Mutations.Take(quota, partitions, draft.Now);
        draft.ThrottleTimeMs = client.IsStrict ? 0 : draft.Mutations.WaitMs(quota, draft.Now, options.MutationBurstMs);
        return Verdict.Ok;
    }
}
