namespace ActorBroker.Configuration;

/// <summary>The protocols that groups may use. Kafka deprecates the list, since the levels of features say the same, and so it is warned of here.</summary>
internal static class RebalanceProtocolBinder
{
    private const string Key = "groups.rebalance-protocols";
    private const string Classic = "classic";
    private const string Share = "share";

    private static readonly string[] Disabling = ["consumer", "streams"];

    public static IReadOnlyList<string> Bind(SettingsReader read)
    {
        var names = read.List(Key);
        if (!names.Contains(Classic) || names.Except([Classic, Share, .. Disabling]).Any())
        {
            read.Add(Key, $"expected {Classic}, and any of {string.Join(", ", Disabling)} and {Share}.");
        }

        if (names.Contains(Share))
        {
            read.Warn(Key, $"{Share} has no effect: the share.version feature controls share groups.");
        }

        var disabled = string.Join(" and ", Disabling.Except(names));
        read.Warn(Key, disabled.Length > 0
            ? $"this deprecated setting disables {disabled} groups. Kafka 5.0 will remove it; "
                + "use the group.version and streams.version features instead."
            : "this setting is deprecated and has no effect. Remove it; Kafka 5.0 will no longer support it.");
        return names;
    }
}
