using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>The versions that one node understands.</summary>
internal sealed class ApiVersionTable(ApiVersionsResponse response)
{
    public IReadOnlyList<ApiVersionsResponse.ApiVersion> All => response.ApiKeys;

    public bool Has(ApiKey key) => Find(key) is not null;

    /// <summary>The level at which the cluster has a feature (KIP-584); 0 when it does not know it.</summary>
    public short LevelOf(string feature) => response.FinalizedFeatures.Find(known => known.Name == feature)?.MaxVersionLevel ?? 0;

    /// <summary>All features that the node knows, in the order of their names.</summary>
    public IReadOnlyList<FeatureDescription> Features =>
    [
        .. response.SupportedFeatures.OrderBy(static known => known.Name, StringComparer.Ordinal)
            .Select(known => new FeatureDescription(known.Name, known.MinVersion, known.MaxVersion, LevelOf(known.Name), response.FinalizedFeaturesEpoch)),
    ];

    /// <summary>The newest version that both sides know.</summary>
    /// <exception cref="KafkaException">There is none: <see cref="ErrorCode.UnsupportedVersion"/>.</exception>
    public short Choose(ApiKey key)
    {
        var info = ApiCatalog.Get(key);
        if (Find(key) is { } range)
        {
            var version = Math.Min(Math.Min(NewestWithNames(key), range.MaxVersion), Math.Max(info.MinVersion, info.MaxStableVersion));
            if (version >= Math.Max(range.MinVersion, info.MinVersion))
            {
                return version;
            }
        }

        throw new KafkaException(ErrorCode.UnsupportedVersion, $"the broker and this client have no version of {info.Name} in common");
    }

    /// <summary>There are less than a hundred, and the first ones are asked for most.</summary>
    private ApiVersionsResponse.ApiVersion? Find(ApiKey key)
    {
        foreach (var api in response.ApiKeys)
        {
            if (api.ApiKey == (short)key)
            {
                return api;
            }
        }

        return null;
    }

    /// <summary>Later versions name topics by id; names serve every version of brokers.</summary>
    private static short NewestWithNames(ApiKey key) => key switch
    {
        ApiKey.Produce or ApiKey.Fetch => 12,
        ApiKey.OffsetCommit or ApiKey.OffsetFetch => 9,
        _ => short.MaxValue,
    };
}
