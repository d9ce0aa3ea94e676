using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Converts the entries of a DescribeConfigs response.</summary>
internal static class ConfigEntryMapping
{
    public static ConfigEntry ToEntry(DescribeConfigsResponse.DescribeConfigsResourceResult config) => new(
        config.Name,
        config.Value,
        config.ConfigSource >= 0 ? (ConfigSource)config.ConfigSource : config.IsDefault ? ConfigSource.DefaultConfig : ConfigSource.Unknown,
        config.ReadOnly,
        config.IsSensitive,
        [.. config.Synonyms.Select(synonym => new ConfigSynonym(synonym.Name, synonym.Value, (ConfigSource)synonym.Source))],
        config.Documentation) { Type = (ConfigValueType)config.ConfigType };
}
