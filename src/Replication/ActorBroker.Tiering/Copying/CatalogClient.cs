using ActorBroker.Metadata;

namespace ActorBroker.Tiering.Copying;

/// <summary>Sends changes of the catalog to the controller.</summary>
internal static class CatalogClient
{
    /// <summary>Returns true once this node's image shows the change, and false if it was outdated or its outcome is unknown.</summary>
    /// <exception cref="InvalidOperationException">The controller rejected the change for a reason that an operator should see.</exception>
    public static async Task<bool> TryChangeCatalogAsync(
        this TieringContext context, TieringCommand command, CancellationToken cancellation)
    {
        if (await context.AskControllerAsync(command, cancellation).ConfigureAwait(false) is not VerdictReply reply)
        {
            return false;
        }

        if (reply.Verdict.Error is MetadataError.PolicyViolation or MetadataError.InvalidRequest or MetadataError.DiskFull)
        {
            throw new InvalidOperationException(reply.Verdict.Message);
        }

        var timeout = TimeSpan.FromMilliseconds(context.Options.RequestTimeoutMs);
        var applied = context.Cluster.WhenAsync(image => image.Version >= reply.Version, timeout, context.Time);
        return await applied.WaitAsync(cancellation).ConfigureAwait(false) && reply.Verdict.IsOk;
    }
}
