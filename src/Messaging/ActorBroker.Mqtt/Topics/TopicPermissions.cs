using System.Text;
using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Topics;

/// <summary>The rules of mqtt.permissions that apply to one client, with its names substituted.</summary>
internal sealed class TopicPermissions
{
    private static readonly TopicPermissions Unrestricted = new([], needsAllow: false);

    private readonly MqttPermission[] rules;
    private readonly bool needsAllow;

    private TopicPermissions(MqttPermission[] rules, bool needsAllow) => (this.rules, this.needsAllow) = (rules, needsAllow);

    /// <param name="principals">The client's principal and its groups.</param>
    /// <param name="user">The authenticated user's name; null for the anonymous user.</param>
    public static TopicPermissions Of(PermissionIndex all, IEnumerable<string> principals, string? user, string clientId) => all.IsEmpty
        ? Unrestricted
        : new(
            [
                .. from rule in all.Find(principals)
                   let filter = Substitute(rule, user, clientId)
                   where filter is not null
                   select rule with { Filter = filter },
            ],
            all.HasAllowRule);

    /// <summary>Returns whether no allow rule is needed, or one covers a topic or a whole filter.</summary>
    public bool IsAllowed(bool isPublish, string filter) => !needsAllow || Covers(isAllowed: true, isPublish, filter);

    /// <summary>Returns whether a deny rule covers a topic or a whole filter.</summary>
    public bool IsDenied(bool isPublish, string filter) => Covers(isAllowed: false, isPublish, filter);

    /// <summary>Returns whether no allow rule is needed, or one permits some of a subscription's messages.</summary>
    public bool IsPartlyAllowed(string pattern) => !needsAllow
        || Array.Exists(rules, rule => rule is { IsAllowed: true, Subscribes: true } && MqttFilter.Overlaps(rule.Filter, pattern));

    /// <summary>Returns null if the client may read everything.</summary>
    public ReadRules? ToReadRules()
    {
        var filters = rules.Where(static rule => rule.Subscribes).ToLookup(static rule => rule.IsAllowed, static rule => rule.Filter);
        return needsAllow || filters.Contains(false) ? new(needsAllow ? [.. filters[true]] : null, [.. filters[false]]) : null;
    }

    /// <summary>Returns whether a deny rule withholds some of a subscription's messages.</summary>
    public bool IsPartlyDenied(string pattern) =>
        Array.Exists(rules, rule => rule is { IsAllowed: false, Subscribes: true } && MqttFilter.Overlaps(rule.Filter, pattern));

    /// <summary>
    /// A name that is not one plain level must gain nothing: an allow rule with it is void, and a deny rule covers everything from that
    /// level on.
    /// </summary>
    private static string? Substitute(MqttPermission rule, string? user, string clientId)
    {
        var (filter, result) = (rule.Filter, new StringBuilder());
        for (var index = 0; index < filter.Length; index++)
        {
            if (filter.AsSpan(index) is not ['%', 'u' or 'c', ..])
            {
                result.Append(filter[index]);
                continue;
            }

            var name = filter[++index] == 'u' ? user : clientId;
            if (name is null or "" || name.AsSpan().ContainsAny("+#/") || (result.Length == 0 && name[0] == '$'))
            {
                var start = result.ToString();
                return rule.IsAllowed ? null : $"{start[..(start.LastIndexOf('/') + 1)]}#";
            }

            result.Append(name);
        }

        return result.ToString();
    }

    private bool Covers(bool isAllowed, bool isPublish, string filter)
    {
        foreach (var rule in rules)
        {
            if (rule.IsAllowed == isAllowed && (isPublish ? rule.Publishes : rule.Subscribes) && MqttFilter.Covers(rule.Filter, filter)
                && !(rule.SkipsDollarTopics && filter.StartsWith('$')))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>The topics that a client may read. Other messages do not take the room of its own while it is offline.</summary>
/// <param name="Allowed">Null if no allow rule is needed.</param>
internal sealed record ReadRules(string[]? Allowed, string[]? Denied)
{
    public bool Allows(string topic) => Allowed?.Any(filter => MqttFilter.Covers(filter, topic)) != false
        && Denied?.Any(filter => MqttFilter.Covers(filter, topic)) != true;
}
