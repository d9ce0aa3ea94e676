using System.Reflection;
using Akka.Configuration;
using AkkaValue = Akka.Configuration.Hocon.HoconValue;

namespace ActorBroker.AkkaSettings.Tests;

/// <summary>The keys that Akka.NET's packages know: those of the reference configurations embedded in them.</summary>
internal static class ReferenceKeys
{
    private const string Sharding = "akka.cluster.sharding.distributed-data.";

    private static readonly string[] Assemblies =
        ["Akka", "Akka.Remote", "Akka.Cluster", "Akka.Cluster.Tools", "Akka.Cluster.Sharding", "Akka.DistributedData", "Akka.Coordination",
            "Akka.Persistence"];

    /// <summary>Sections whose keys are names that a user chooses.</summary>
    private static readonly string[] OpenSections =
        ["akka.actor.serializers", "akka.actor.serialization-bindings", "akka.actor.serialization-identifiers", "akka.actor.deployment", "akka.remote.adapters"];

    private static readonly Dictionary<string, string?> Known = Read();

    public static IReadOnlySet<string> All { get; } = Known.Keys.ToHashSet();

    /// <summary>Gets the keys whose default is a single value, except those that are class names.</summary>
    public static IReadOnlyDictionary<string, string> Defaults { get; } =
        Known.Where(static key => key.Value is not null && !key.Key.Any(char.IsUpper))
            .ToDictionary(static key => key.Key, static key => key.Value!);

    /// <summary>The key as a reference names it: of an open section the section, of sharding's own replicator the one whose settings it takes over.</summary>
    public static string Of(string key)
    {
        if (OpenSections.FirstOrDefault(section => key.StartsWith(section + ".", StringComparison.Ordinal)) is { } open)
        {
            return open;
        }

        return key.StartsWith(Sharding, StringComparison.Ordinal) && !All.Contains(key) ? "akka.cluster.distributed-data." + key[Sharding.Length..] : key;
    }

    private static Dictionary<string, string?> Read()
    {
        var keys = new Dictionary<string, string?>();
        foreach (var assembly in Assemblies.Select(Assembly.Load))
        {
            foreach (var resource in assembly.GetManifestResourceNames().Where(name => name.EndsWith(".conf", StringComparison.Ordinal)))
            {
                Collect(keys, "", ConfigurationFactory.FromResource(resource, assembly).Root);
            }
        }

        return keys;
    }

    private static void Collect(Dictionary<string, string?> keys, string path, AkkaValue value)
    {
        if (path.Length > 0)
        {
            keys[path] = value.IsString() ? value.GetString() : null;
        }

        foreach (var (name, child) in value.GetObject()?.Items ?? [])
        {
            Collect(keys, path.Length == 0 ? name : $"{path}.{name}", child);
        }
    }
}
