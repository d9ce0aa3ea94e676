using System.Globalization;
using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ClusterLinkKeys = ActorBroker.Client.ClusterLinkKeys;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Converts between a link's settings and their names and values in the API.</summary>
internal static class ClusterLinkSettingsText
{
    public static ClusterLinkSettings Defaults { get; } = new("", "");

    /// <summary>Returns the settings, with null in place of each secret.</summary>
    public static SortedDictionary<string, string?> Show(ClusterLinkSettings settings) => new(
        settings.Properties.Values.ToDictionary(
            static entry => entry.Key, static entry => ClusterLinkProperties.IsPublic(entry.Key) ? entry.Value : null),
        StringComparer.Ordinal)
    {
        [ClusterLinkKeys.Source] = settings.Source,
        [ClusterLinkKeys.Topics] = settings.Topics,
        [ClusterLinkKeys.Groups] = settings.Groups,
        [ClusterLinkKeys.Prefix] = settings.Prefix,
        [ClusterLinkKeys.SyncAcls] = settings.SyncAcls ? "true" : "false",
        [ClusterLinkKeys.MaxBytesPerSecond] = settings.MaxBytesPerSecond.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Applies edits. A null value restores the default.</summary>
    public static ClusterLinkSettings Apply(ClusterLinkSettings before, IReadOnlyDictionary<string, string?>? edits)
    {
        var after = edits?.Aggregate(before, static (settings, edit) => Set(settings, edit.Key, edit.Value)) ?? before;
        if (string.IsNullOrWhiteSpace(after.Source))
        {
            throw Invalid("The link needs the address of its source. Set --source HOST:PORT.");
        }

        if (after.Topics.Length == 0)
        {
            throw Invalid("The link needs a topic pattern. Set --topics REGEX.");
        }

        // Otherwise an operator could read a stored password by having it sent to another server, or without encryption.
        if ((after.Source != before.Source || after.Properties != before.Properties)
            && before.Properties.Values.Keys.FirstOrDefault(name => IsSentToSource(name) && !edits!.ContainsKey(name)) is { } secret)
        {
            throw Invalid($"Stored credentials are not reused when the source's address or properties change. Set {secret} again, "
                + "or remove it with --delete-source-property.");
        }

        return after;
    }

    private static bool IsSentToSource(string name) => name.StartsWith("sasl.", StringComparison.Ordinal)
        && name[(name.LastIndexOf('.') + 1)..] is "config" or "password" or "secret";

    private static ClusterLinkSettings Set(ClusterLinkSettings settings, string name, string? value) => name switch
    {
        ClusterLinkKeys.Source => settings with { Source = value ?? Defaults.Source },
        ClusterLinkKeys.Topics => settings with { Topics = value ?? Defaults.Topics },
        ClusterLinkKeys.Groups => settings with { Groups = value ?? Defaults.Groups },
        ClusterLinkKeys.Prefix => settings with { Prefix = value ?? Defaults.Prefix },
        ClusterLinkKeys.SyncAcls => bool.TryParse(value ?? "false", out var syncs)
            ? settings with { SyncAcls = syncs }
            : throw Invalid($"{name} must be true or false, not '{value}'."),
        ClusterLinkKeys.MaxBytesPerSecond => long.TryParse(value ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? settings with { MaxBytesPerSecond = limit }
            : throw Invalid($"{name} must be a number of bytes, or 0 for no limit, not '{value}'."),

        // Otherwise a user could have the node decrypt a stolen value and send it to any server.
        _ when KeyRing.KeyIdOf(value) is not null => throw Invalid($"The value of {name} is already encrypted. Enter the secret itself."),
        _ => settings with
        {
            Properties = ClusterLinkProperties.Of(
                value is null ? settings.Properties.Values.Remove(name) : settings.Properties.Values.SetItem(name, value)),
        },
    };

    private static KafkaException Invalid(string message) => new(ErrorCode.InvalidConfig, message);
}
