using ActorBroker.Metadata;
using ActorBroker.Protocol;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Switching;

/// <summary>Sends link commands to the controller, and turns rejections into <see cref="KafkaException"/>s.</summary>
internal static class MirrorMetadataWrites
{
    public static async Task ApplyAsync(this MirroringContext context, MirrorCommand command, CancellationToken cancellation)
    {
        if (await context.AskControllerAsync(command, cancellation).ConfigureAwait(false) is VerdictReply { Verdict.IsOk: false } reply)
        {
            var error = reply.Verdict.Error switch
            {
                MetadataError.DuplicateResource => ErrorCode.DuplicateResource,
                MetadataError.InvalidUpdateVersion or MetadataError.FencedLeaderEpoch => ErrorCode.InvalidUpdateVersion,
                MetadataError.NotController => ErrorCode.NotController,
                MetadataError.ResourceNotFound => ErrorCode.ResourceNotFound,
                MetadataError.InvalidConfig => ErrorCode.InvalidConfig,
                _ => ErrorCode.InvalidRequest,
            };
            throw new KafkaException(error, reply.Verdict.Message);
        }
    }

    public static Task ApplyAsync(
        this MirroringContext context, ClusterLink link, IEnumerable<MirrorChange> changes, CancellationToken cancellation) =>
        new AlterMirrors(link.Id, [.. changes]) is { Topics.IsEmpty: false } command
            ? context.ApplyAsync(command, cancellation)
            : Task.CompletedTask;
}
