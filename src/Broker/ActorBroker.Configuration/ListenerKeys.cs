using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>
/// Settings that single listeners have for themselves: <c>listener.NAME.KEY</c> beside the key that counts for all, as Kafka's <c>listener.name.NAME.PROPERTY</c>. Names are the same in
/// every case, and with dashes for underscores, as environment variables have them.
/// </summary>
internal static class ListenerKeys
{
    public const string Section = "listener";
    public const string KafkaPrefix = "listener.name.";

    /// <summary>What stands before a listener's own keys.</summary>
    public static string SectionOf(string listener) => $"{Section}.{listener.ToLowerInvariant().Replace('_', '-')}";

    public static string PathOf(string listener, string key) => $"{SectionOf(listener)}.{key}";

    /// <summary>Whether a path is one that <see cref="PathOf"/> makes.</summary>
    public static bool IsOfListener(string path) => path.StartsWith(Section + ".", StringComparison.Ordinal);

    /// <summary>Whether it is Kafka's name of a listener's own property.</summary>
    public static bool IsKafkas(string name) => name.StartsWith(KafkaPrefix, StringComparison.Ordinal);

    /// <summary>What is known of a key, be it for all or for one listener; null for an unknown one.</summary>
    public static SettingKey? Find(string path) =>
        SettingKeys.ByName.GetValueOrDefault(path)
        ?? (path.StartsWith(SettingKeys.AzureKeys + ".", StringComparison.Ordinal)
            ? new SettingKey(path, SettingKind.Text) { IsSecret = true }
            : null)
        ?? (IsOfListener(path) ? SettingKeys.All.FirstOrDefault(key => key.IsOfListeners && path.EndsWith("." + key.Name, StringComparison.Ordinal)) : null);
}
