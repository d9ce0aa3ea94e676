using System.Runtime.CompilerServices;
using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Topics;

/// <summary>A node's topic rules by principal, so that a login does not read the rules of all devices.</summary>
internal sealed class PermissionIndex(MqttPermission[] rules)
{
    private const string Everyone = "User:*";

    private static readonly ConditionalWeakTable<MqttOptions, PermissionIndex> Indexes = [];

    private readonly ILookup<string, MqttPermission> byPrincipal = rules.ToLookup(static rule => rule.Principal ?? Everyone);

    public bool IsEmpty => byPrincipal.Count == 0;

    /// <summary>Gets whether any rule allows something, so that clients may do only what a rule allows them.</summary>
    public bool HasAllowRule { get; } = Array.Exists(rules, static rule => rule.IsAllowed);

    public static PermissionIndex Of(MqttOptions options) => Indexes.GetValue(options, static one => new(one.AllPermissions()));

    /// <summary>Returns the rules for all clients and those for any of the principals.</summary>
    public IEnumerable<MqttPermission> Find(IEnumerable<string> principals) =>
        principals.Prepend(Everyone).Distinct().SelectMany(principal => byPrincipal[principal]);
}
