using ActorBroker.Model.Options;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Node;

/// <summary>Lists the <c>akka</c> keys of a running actor system. The loader of the settings knows which of them users have set.</summary>
internal static class AkkaSettingsReader
{
    /// <param name="effective">The actor system's settings.</param>
    public static IReadOnlyList<EffectiveSetting> Read(
        Config effective, BrokerOptions options, IEnumerable<string> workKinds, bool hasProfile)
    {
        var required = Flatten(ClusterHocon.RequiredOf(options, workKinds));
        var profile = Flatten(hasProfile ? ConfigurationFactory.ParseString(options.ClusterAkkaHocon ?? "") : Config.Empty);
        var untuned = ClusterHocon.ConfigOf(options with { AkkaHocon = "" }, workKinds, hasProfile);
        var defaults = Flatten((options.Cluster.IsClustered ? WithClusterModules(untuned) : untuned)
            .WithFallback(ConfigurationFactory.Default()));
        return
        [
            .. Flatten(effective).Select(setting => required.ContainsKey(setting.Key)
                ? new EffectiveSetting(setting.Key, setting.Value, SettingSource.Fixed, "by the node")
                : new EffectiveSetting(
                    setting.Key, setting.Value, SettingSource.Default, profile.ContainsKey(setting.Key) ? "of a cluster" : null)
                {
                    Default = defaults.GetValueOrDefault(setting.Key),
                }),
        ];
    }

    /// <summary>Returns whether the user's own keys leave any of the built-in timings in effect.</summary>
    public static bool DependsOnProfile(BrokerOptions options) => options.ClusterAkkaHocon is { } profile
        && Flatten(ConfigurationFactory.ParseString(profile)).Keys.Except(Flatten(ConfigurationFactory.ParseString(options.AkkaHocon)).Keys)
            .Except(["akka.cluster.seed-node-timeout", "akka.cluster.sharding.state-store-mode"]).Any();

    private static Config WithClusterModules(Config config) => config
        .WithFallback(ConfigurationFactory.FromResource<Akka.Cluster.Cluster>("Akka.Cluster.Configuration.Cluster.conf"))
        .WithFallback(ConfigurationFactory.FromResource<Akka.Remote.RemoteSettings>("Akka.Remote.Configuration.Remote.conf"));

    private static Dictionary<string, string> Flatten(Config config)
    {
        Dictionary<string, string> values = [];
        for (var layer = config; layer is { IsEmpty: false }; layer = layer.Fallback)
        {
            if (layer.Root.GetChildObject("akka") is { } akka)
            {
                Add("akka", akka);
            }
        }

        return values;

        void Add(string path, HoconValue value)
        {
            if (path is "akka.actor.serialization-bindings" or "akka.actor.serialization-identifiers" or "akka.actor.mailbox.requirements")
            {
                // Their keys are class names, which would widen every table.
                values.TryAdd(path, $"({value.GetObject().Items.Count} classes)");
                return;
            }

            if (!value.IsObject())
            {
                values.TryAdd(path, value.IsString() ? value.GetString() ?? "null" : Print(value.GetArray()));
                return;
            }

            foreach (var (name, child) in value.GetObject().Items)
            {
                Add($"{path}.{name}", child);
            }
        }

        static string Print(IEnumerable<HoconValue> items) => $"[{string.Join(", ", items.Select(static item => item.GetString()))}]";
    }
}
