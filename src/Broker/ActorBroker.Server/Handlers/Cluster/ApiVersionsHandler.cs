using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>A feature of the cluster (KIP-584): the levels that this node supports and the one that the cluster decided on.</summary>
public sealed record ClusterFeature(string Name, short MinLevel, short MaxLevel, short FinalizedLevel);

/// <summary>All features, and the number of the metadata change that decided on them; -1 when there was none.</summary>
public sealed record ClusterFeatures(long Epoch, IReadOnlyList<ClusterFeature> Features)
{
    public static ClusterFeatures None { get; } = new(-1, []);

    public static ClusterFeatures Of(ClusterImage image) =>
        new(image.Version, [.. Feature.All.Select(feature => new ClusterFeature(feature.Name, feature.MinLevel, feature.MaxLevel, image.LevelOf(feature)))]);
}

/// <summary>
/// ApiVersions, versions 0 to 5 (KIP-35, KIP-511, KIP-584): the APIs that the listener really has, and what the client calls itself.
/// Errors: INVALID_REQUEST for an empty or odd client software name or version; UNSUPPORTED_VERSION (in version 0, answered by the
/// connection) with ApiVersions' own range. Features from level 0 are left out below version 4, because older clients cannot read them.
/// From version 5, REBOOTSTRAP_REQUIRED if the client expects another cluster or node (KIP-1242).
/// </summary>
public sealed class ApiVersionsHandler(Func<ClusterFeatures>? features = null) : ApiHandler<ApiVersionsRequest>(0, 5)
{
    private const short FirstVersionWithClientName = 3;
    private const int LongestName = 100;
    private const short FirstVersionWithLevelZero = 4;

    public override IReadOnlyList<Need> Needs { get; } = [];

    /// <summary>Gets the source of the ids that a client's expectation is compared with; null to skip the comparison.</summary>
    internal Func<(string ClusterId, int NodeId)>? Identity { get; init; }

    protected override void Handle(RequestContext context, ApiVersionsRequest request)
    {
        if (context.ApiVersion >= FirstVersionWithClientName)
        {
            if (!IsSoftwareName(request.ClientSoftwareName) || !IsSoftwareName(request.ClientSoftwareVersion))
            {
                context.Complete(new ApiVersionsResponse { ErrorCode = ErrorCode.InvalidRequest });
                return;
            }

            context.Connection.ClientSoftwareName = Kept(request.ClientSoftwareName);
            context.Connection.ClientSoftwareVersion = Kept(request.ClientSoftwareVersion);
        }

        if (CheckIdentity(context, request) is var error and not ErrorCode.None)
        {
            context.Complete(new ApiVersionsResponse { ErrorCode = error });
            return;
        }

        var response = new ApiVersionsResponse { ApiKeys = [.. context.Handlers.Handlers.Select(HandlerTable.VersionsOf)] };
        if (context.ApiVersion >= FirstVersionWithClientName)
        {
            AddFeatures(response, context.ApiVersion, features?.Invoke() ?? ClusterFeatures.None);
        }

        context.Connection.Sasl?.OnVersionsTold();

        context.Complete(response);
    }

    private ErrorCode CheckIdentity(RequestContext context, ApiVersionsRequest request)
    {
        if ((request.ClusterId is null) != (request.NodeId == -1))
        {
            return ErrorCode.InvalidRequest;
        }

        // An unauthenticated peer must not be able to confirm the ids.
        if (request.ClusterId is null || Identity is null || context.Connection.Sasl is { IsOpen: false })
        {
            return ErrorCode.None;
        }

        return Identity() == (request.ClusterId, request.NodeId) ? ErrorCode.None : ErrorCode.RebootstrapRequired;
    }

    private static void AddFeatures(ApiVersionsResponse response, short version, ClusterFeatures current)
    {
        response.FinalizedFeaturesEpoch = current.Epoch;
        foreach (var feature in current.Features)
        {
            if (feature.MinLevel > 0 || version >= FirstVersionWithLevelZero)
            {
                response.SupportedFeatures.Add(new() { Name = feature.Name, MinVersion = feature.MinLevel, MaxVersion = feature.MaxLevel });
            }

            if (feature.FinalizedLevel > 0)
            {
                response.FinalizedFeatures.Add(
                    new() { Name = feature.Name, MinVersionLevel = feature.FinalizedLevel, MaxVersionLevel = feature.FinalizedLevel });
            }
        }
    }

    /// <summary>Letters and digits, with dots and hyphens between them (KIP-511).</summary>
    /// <summary>Everybody may say it, also before a login, and it stays in memory as long as the connection.</summary>
    private static string Kept(string name) => name.Length <= LongestName ? name : name[..LongestName];

    private static bool IsSoftwareName(string name)
    {
        if (name.Length == 0 || !char.IsAsciiLetterOrDigit(name[0]) || !char.IsAsciiLetterOrDigit(name[^1]))
        {
            return false;
        }

        foreach (var c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '-'))
            {
                return false;
            }
        }

        return true;
    }
}
