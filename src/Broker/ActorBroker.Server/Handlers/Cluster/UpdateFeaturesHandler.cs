using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// UpdateFeatures, versions 0 to 2 (KIP-584): the levels of features, all or none. From 1 with the kind of change and without making it, from 2 without results of single features. Errors: INVALID_UPDATE_VERSION for a level
/// that does not exist, for one in the direction that the request does not allow, and for one that not all nodes know.
/// </summary>
public sealed class UpdateFeaturesHandler(Broker broker) : AsyncApiHandler<UpdateFeaturesRequest>(UpdateFeaturesRequest.MinVersion, UpdateFeaturesRequest.MaxVersion)
{
    private const short FirstVersionWithKind = 1;
    private const short FirstVersionWithoutResults = 2;

    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, UpdateFeaturesRequest request)
    {
        var updates = request.FeatureUpdates.Select(update => new FeatureUpdate(update.Feature, update.MaxVersionLevel, ChangeOf(update, context.ApiVersion))).ToImmutableArray();
        var answer = await broker.AskController<VerdictReply>(new UpdateFeatures(updates, request.ValidateOnly), request.TimeoutMs).ConfigureAwait(false);
        var (error, message) = answer.Reply is { Verdict: var verdict } ? (verdict.ToErrorCode(), verdict.Message) : (answer.Error, answer.Message);
        if (error == ErrorCode.None && !request.ValidateOnly && HasNoEffect(updates, answer.Reply!.Version))
        {
            (error, message) = (ErrorCode.InvalidUpdateVersion,
                "The controller runs a version of ActorBroker that does not support these feature levels. Upgrade all nodes to this "
                + "version first.");
        }

        return new UpdateFeaturesResponse
        {
            ErrorCode = error,
            ErrorMessage = message,
            Results = error == ErrorCode.None && context.ApiVersion < FirstVersionWithoutResults ? [.. updates.Select(static update => new UpdateFeaturesResponse.UpdatableFeatureResult { Feature = update.Name })] : [],
        };
    }

    /// <summary>Version 0.1.0 says yes to levels of the metadata, and nothing comes of it.</summary>
    private bool HasNoEffect(ImmutableArray<FeatureUpdate> updates, long version)
    {
        var image = broker.Cluster.Image;
        return image.Version >= version && updates.Any(update => Feature.All.FirstOrDefault(feature => feature.Name == update.Name) is { } feature && image.LevelOf(feature) < update.Level);
    }

    private static FeatureChange ChangeOf(UpdateFeaturesRequest.FeatureUpdateKey update, short version) =>
        version >= FirstVersionWithKind ? (FeatureChange)update.UpgradeType : update.AllowDowngrade ? FeatureChange.SafeDowngrade : FeatureChange.Upgrade;
}
