using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Rules = System.Collections.Immutable.ImmutableArray<System.Collections.Generic.KeyValuePair<System.Guid, ActorBroker.Metadata.Acl>>;

namespace ActorBroker.Metadata;

/// <summary>All ACLs of the cluster: an immutable value that finds those for a resource and a principal, and that a further one costs little, however many there are.</summary>
public sealed class AclTable
{
    private readonly LayeredMap<Guid, Acl> byId;
    private readonly LayeredMap<string, LayeredMap<AclPattern, Rules>> byPrincipal;

    /// <summary>How many ACLs a pattern has.</summary>
    private readonly LayeredMap<AclPattern, int> patterns;

    /// <summary>How many prefixed patterns have names of a length: only these beginnings of a name can have ACLs.</summary>
    private readonly ImmutableSortedDictionary<int, int> prefixLengths;

    private AclTable(
        LayeredMap<Guid, Acl> byId, LayeredMap<string, LayeredMap<AclPattern, Rules>> byPrincipal, LayeredMap<AclPattern, int> patterns,
        ImmutableSortedDictionary<int, int> prefixLengths)
    {
        this.byId = byId;
        this.byPrincipal = byPrincipal;
        this.patterns = patterns;
        this.prefixLengths = prefixLengths;
    }

    public static AclTable Empty { get; } = Load([]);

    /// <summary>Gets all ACLs by the ids that the controller gave them. The first call copies the whole table.</summary>
    public ImmutableDictionary<Guid, Acl> ById => field ??= byId.Entries.ToImmutableDictionary();

    /// <summary>Gets all ACLs with their ids. Those of a principal are adjacent.</summary>
    internal IEnumerable<KeyValuePair<Guid, Acl>> All => byPrincipal.Entries.SelectMany(static own => Flatten(own.Value));

    internal int Count => byId.Count;

    /// <summary>Gets the estimated memory.</summary>
    internal long Bytes { get; private init; }

    public bool Contains(Acl acl) => RulesOf(acl.Pattern, acl.Principal).Any(rule => rule.Value == acl);

    /// <summary>The patterns with ACLs that count for a resource.</summary>
    public IEnumerable<AclPattern> PatternsFor(ResourceType type, string name)
    {
        var literal = new AclPattern(type, AclPatternType.Literal, name);
        if (patterns.ContainsKey(literal))
        {
            yield return literal;
        }

        var all = literal with { Name = AclPattern.AnyName };
        if (name != AclPattern.AnyName && patterns.ContainsKey(all))
        {
            yield return all;
        }

        foreach (var (length, _) in prefixLengths)
        {
            if (length > name.Length)
            {
                yield break;
            }

            var prefix = new AclPattern(type, AclPatternType.Prefixed, name[..length]);
            if (patterns.ContainsKey(prefix))
            {
                yield return prefix;
            }
        }
    }

    /// <summary>The ACLs of a pattern that name a principal.</summary>
    public Rules RulesOf(AclPattern pattern, string principal) => PatternsOf(principal).GetValueOrDefault(pattern, []);

    /// <summary>The ACLs that a filter picks.</summary>
    public IEnumerable<KeyValuePair<Guid, Acl>> Find(AclFilter filter) =>
        (filter.IsExact ? RulesOf(new AclPattern(filter.ResourceType, filter.PatternType, filter.ResourceName!), filter.Principal!)
            : filter.Principal is { } principal ? Of(principal) : All)
        .Where(rule => filter.Matches(rule.Value));

    /// <summary>Creates a table in one pass, which is much cheaper than adding each ACL.</summary>
    /// <param name="acls">The ACLs by their ids. The caller must not change them afterwards.</param>
    internal static AclTable Load(Dictionary<Guid, Acl> acls)
    {
        Dictionary<string, Dictionary<AclPattern, Rules>> byPrincipal = [];
        Dictionary<AclPattern, int> patterns = [];
        var bytes = 0L;
        foreach (var rule in acls)
        {
            var acl = rule.Value;
            var own = CollectionsMarshal.GetValueRefOrAddDefault(byPrincipal, acl.Principal, out _) ??= [];
            ref var rules = ref CollectionsMarshal.GetValueRefOrAddDefault(own, acl.Pattern, out var hasRules);
            rules = hasRules ? rules.Add(rule) : [rule];
            CollectionsMarshal.GetValueRefOrAddDefault(patterns, acl.Pattern, out _)++;
            bytes += EstimateBytes(acl);
        }

        var principals = byPrincipal.ToDictionary(static own => own.Key, static own => new LayeredMap<AclPattern, Rules>(own.Value));
        var lengths = patterns.Keys.Where(static one => one.PatternType == AclPatternType.Prefixed).CountBy(static one => one.Name.Length);
        return new(new(acls), new(principals), new(patterns), lengths.ToImmutableSortedDictionary()) { Bytes = bytes };
    }

    internal static long EstimateBytes(Acl acl) => 600 + (2L * (acl.ResourceName.Length + acl.Principal.Length + acl.Host.Length));

    internal bool HasId(Guid id) => byId.ContainsKey(id);

    internal IEnumerable<KeyValuePair<Guid, Acl>> Of(string principal) => Flatten(PatternsOf(principal));

    /// <summary>Returns the ACLs whose ids another table does not have.</summary>
    internal IEnumerable<KeyValuePair<Guid, Acl>> Except(AclTable other) =>
        from own in other == this ? [] : byPrincipal.Entries
        where own.Value != other.PatternsOf(own.Key)
        from rule in Flatten(own.Value)
        where !other.HasId(rule.Key)
        select rule;

    internal AclTable Add(Guid id, Acl acl)
    {
        if (HasId(id))
        {
            return Remove(id).Add(id, acl);
        }

        var isNew = !patterns.TryGetValue(acl.Pattern, out var count);
        var own = PatternsOf(acl.Principal);
        return new AclTable(
            byId.SetItem(id, acl),
            byPrincipal.SetItem(acl.Principal, own.SetItem(acl.Pattern, own.GetValueOrDefault(acl.Pattern, []).Add(new(id, acl)))),
            patterns.SetItem(acl.Pattern, count + 1),
            isNew && acl.PatternType == AclPatternType.Prefixed ? CountLength(acl.ResourceName.Length, 1) : prefixLengths)
        {
            Bytes = Bytes + EstimateBytes(acl),
        };
    }

    /// <summary>The same table when there is no such ACL.</summary>
    internal AclTable Remove(Guid id)
    {
        if (!byId.TryGetValue(id, out var acl))
        {
            return this;
        }

        var left = RulesOf(acl.Pattern, acl.Principal).RemoveAll(rule => rule.Key == id);
        var own = left.IsEmpty ? PatternsOf(acl.Principal).Remove(acl.Pattern) : PatternsOf(acl.Principal).SetItem(acl.Pattern, left);
        var count = patterns.GetValueOrDefault(acl.Pattern, 0) - 1;
        return new AclTable(
            byId.Remove(id),
            own.Count == 0 ? byPrincipal.Remove(acl.Principal) : byPrincipal.SetItem(acl.Principal, own),
            count == 0 ? patterns.Remove(acl.Pattern) : patterns.SetItem(acl.Pattern, count),
            count == 0 && acl.PatternType == AclPatternType.Prefixed ? CountLength(acl.ResourceName.Length, -1) : prefixLengths)
        {
            Bytes = Bytes - EstimateBytes(acl),
        };
    }

    private static IEnumerable<KeyValuePair<Guid, Acl>> Flatten(LayeredMap<AclPattern, Rules> own)
    {
        foreach (var (_, rules) in own.Entries)
        {
            foreach (var rule in rules)
            {
                yield return rule;
            }
        }
    }

    private LayeredMap<AclPattern, Rules> PatternsOf(string principal) =>
        byPrincipal.GetValueOrDefault(principal, LayeredMap<AclPattern, Rules>.Empty);

    private ImmutableSortedDictionary<int, int> CountLength(int length, int change) =>
        prefixLengths.GetValueOrDefault(length) + change is var count and > 0 ? prefixLengths.SetItem(length, count) : prefixLengths.Remove(length);
}
