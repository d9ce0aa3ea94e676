using System.Globalization;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>
/// Checks the <c>akka</c> section against <see cref="AkkaKeys"/>. Akka.NET ignores unknown keys and reads many values late, so it
/// gets only those that passed, as text for its own parser.
/// </summary>
internal sealed class AkkaSection(BrokerOptions options, List<string> problems, List<string> warnings)
{
    public const string Name = "akka";

    private const string Pool = "dedicated-thread-pool";
    private const string HeartbeatInterval = "cluster.failure-detector.heartbeat-interval";
    private const string HeartbeatPause = "cluster.failure-detector.acceptable-heartbeat-pause";

    /// <summary>The failure detector adapts to slow heartbeats up to this pause, whatever its setting is.</summary>
    private const double AdaptedPauseMs = 10_000;

    private readonly Dictionary<string, HoconValue> written = [];
    private readonly Dictionary<string, string> accepted = [];
    private readonly Dictionary<string, string> notes = [];
    private readonly Dictionary<string, AkkaKey> keys = [];
    private readonly List<string> dispatchers = [];
    private readonly List<string> unreadWhenStandalone = [];

    /// <summary>Gets whether to check the keys for every role, because the files may be only a part of a node's settings.</summary>
    public bool ChecksAllRoles { get; init; }

    /// <summary>Gets the accepted keys as HOCON.</summary>
    public string Hocon => string.Concat(accepted.Select(static one => $"{Name}.{one.Key} = {one.Value}\n"));

    /// <summary>Gets the keys that users have set, under their full names.</summary>
    public IEnumerable<GivenSetting> Given =>
        from one in written
        where !IsBuiltIn(one.Value)
        let value = accepted.GetValueOrDefault(one.Key)
        select GivenSetting.Of($"{Name}.{one.Key}", one.Value) with
        {
            Meaning = value ?? "",
            IsIgnored = value is null,
            Note = notes.GetValueOrDefault(one.Key),
        };

    /// <summary>Returns whether reports hide a key's value. Other applications' files can have any secret under an ignored key.</summary>
    public static bool IsSecret(string name) => Array.Exists(
        ["password", "secret", "connection-string", "token", "key"], word => name.Contains(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>Creates a function that returns the entry of a path or of its innermost section, and null for an unknown key.</summary>
    public static Func<string, AkkaKey?> CreateLookup()
    {
        var section = new AkkaSection(new BrokerOptions(), [], []);
        section.AddKeys();
        return section.Covering;
    }

    public void Check(HoconObject settings)
    {
        if (!settings.Items.TryGetValue(Name, out var section) || section.IsNull)
        {
            return;
        }

        if (section.Object is null)
        {
            problems.Add($"{SettingsReader.Place(section)}{Name}: expected an object, found {SettingsReader.Found(section)}.");
            return;
        }

        Collect("", section);
        if (!written.Values.All(IsBuiltIn))
        {
            AddKeys();
        }

        foreach (var (path, value) in written)
        {
            if (IsBuiltIn(value))
            {
                accepted[path] = value.ToString();
            }
            else if (HasValidStrings(path, value))
            {
                Check(path, value);
            }
        }

        LimitHeartbeatInterval();
        DropPoolsWithoutSize();
        if (unreadWhenStandalone is [var first, .. var others])
        {
            var more = others.Count == 0 ? "" : $" and {others.Count} more of Akka.NET's cluster settings";
            warnings.Add($"{Label(first)}{more}: has no effect, because the node is standalone. A cluster has actorbroker.cluster.voters.");
        }
    }

    private static bool IsBuiltIn(HoconValue value) => value.Origin.Source == SettingsDocument.ReferenceName;

    private static bool IsHarmless(IgnoredKey key, HoconValue value)
    {
        var text = value.Text is { } scalar ? AkkaValueRule.Switch.Read(scalar)?.Text ?? scalar : value.ToString();
        return key.Harmless.Contains(text, StringComparer.OrdinalIgnoreCase);
    }

    private void Collect(string path, HoconValue value)
    {
        if (value.Object is { } fields)
        {
            foreach (var (name, child) in fields.Items)
            {
                Collect(path is "" ? HoconPath.Quote(name) : $"{path}.{HoconPath.Quote(name)}", child);
            }
        }
        else if (!value.IsNull)
        {
            written[path] = value;
        }
    }

    private void AddKeys()
    {
        foreach (var key in AkkaKeys.All)
        {
            keys.Add(key.Path, key);
        }

        AddDispatcher(AkkaDispatcherKeys.Default, AkkaScope.EveryNode);
        AddDispatcher(AkkaDispatcherKeys.Internal, AkkaScope.EveryNode);
        AddDispatcher(AkkaDispatcherKeys.Remote, AkkaScope.Cluster);
        dispatchers.ToList().ForEach(path => AddDispatcherNamedBy(path, AkkaScope.EveryNode));
        foreach (var user in AkkaKeys.All.OfType<TunableKey>().Where(static key => key.NamesDispatcher))
        {
            AddDispatcherNamedBy(user.Path, user.Scope);
        }
    }

    /// <summary>A dispatcher can be an alias, whose value is the path of another.</summary>
    private void AddDispatcherNamedBy(string key, AkkaScope scope)
    {
        if (written.GetValueOrDefault(key)?.Text?.Split('.', 2) is [Name, var path] && !dispatchers.Contains(path)
            && (AkkaDispatcherKeys.Spare.Contains(path) || IsCustomSection(path)))
        {
            AddDispatcher(path, scope);
            AddDispatcherNamedBy(path, scope);
        }
    }

    private bool IsCustomSection(string path) => Covering(path) is null && !IsSection(path)
        && written.Keys.Any(key => key == path || key.StartsWith($"{path}.", StringComparison.Ordinal));

    /// <summary>Returns whether a full path leads to a dispatcher's section, directly or through aliases without a cycle.</summary>
    private bool IsDispatcher(string? name, int aliases = 0) =>
        name?.Split('.', 2) is [Name, var path] && dispatchers.Contains(path) && aliases <= dispatchers.Count
        && (!written.TryGetValue(path, out var alias) || IsDispatcher(alias.Text, aliases + 1));

    private bool IsSection(string path) => keys.Keys.Any(key => key.StartsWith($"{path}.", StringComparison.Ordinal));

    private void AddDispatcher(string path, AkkaScope scope)
    {
        dispatchers.Add(path);
        keys.Remove(path);
        foreach (var key in AkkaDispatcherKeys.Of(path, scope))
        {
            keys[key.Path] = key;
        }
    }

    private AkkaKey? Covering(string path) =>
        keys.GetValueOrDefault(path) ?? (path.LastIndexOf('.') is > 0 and var dot ? Covering(path[..dot]) : null);

    /// <summary>Akka.NET's parser trims every string, and reads the word null as null even in quotes.</summary>
    private bool HasValidStrings(string path, HoconValue value)
    {
        if (value.Text is { } text && (text == "null" || text.Trim() != text))
        {
            problems.Add($"{SettingsReader.Place(value)}{Name}.{path}: Akka.NET does not accept "
                + $"{(IsSecret(path) ? "this value" : HoconPrinter.Quote(text))}: "
                + "a string must not start or end with whitespace, or be \"null\".");
            return false;
        }

        return (value.List ?? []).All(item => HasValidStrings(path, item));
    }

    private void Check(string path, HoconValue value)
    {
        switch (Covering(path))
        {
            case TunableKey key:
                CheckValue(path, key, value);
                break;
            case IgnoredKey key when !IsHarmless(key, value) && !IsActualProvider(path, value):
                Warn(path, $"has no effect, because {key.Reason}");
                break;
            case null when dispatchers.Contains(path) && IsDispatcher(value.Text):
                accepted[path] = HoconPrinter.Quote(value.Text!);
                break;
            case null when IsSection(path):
                Warn(path, $"ignored, because it must be an object, and is {SettingsReader.Found(value)}.");
                break;
            case null:
                var nearest = warnings.Count < OptionsLoader.MaxMessages ? Nearest(path) : null;
                Warn(path, nearest is null
                    ? "unknown key, ignored; actorbroker configs show --all lists all keys."
                    : $"unknown key, ignored; did you mean {Name}.{nearest}?");
                break;
        }
    }

    private bool IsActualProvider(string path, HoconValue value) => path is "actor.provider" && IsRead(AkkaScope.Cluster)
        && value.Text is { } provider && provider.Contains("cluster", StringComparison.OrdinalIgnoreCase);

    private void CheckValue(string path, TunableKey key, HoconValue value)
    {
        if (key.Requires is { } required && AkkaValueRule.Switch.Read(written.GetValueOrDefault(required)?.Text ?? "")?.Text is not "on")
        {
            Warn(path, $"has no effect, because {Name}.{required} is off. Use actorbroker.cluster.tls.");
            return;
        }

        if (path.EndsWith(".certificate.flags", StringComparison.Ordinal) && value.List is not null)
        {
            accepted[path] = value.ToString();
            return;
        }

        if (path != key.Path || value.Text is not { } text || Read(key, text) is not { } valid)
        {
            Reject(path, key, value);
            return;
        }

        if (valid.Text is not null)
        {
            accepted[path] = HoconPrinter.Quote(valid.Text);
        }

        if (!options.Cluster.IsClustered && !IsRead(key.Scope))
        {
            notes[path] = "has no effect, because the node is standalone.";
            unreadWhenStandalone.AddRange(ClusterProfile.Has(path, text) ? [] : [path]);
        }
        else if ((valid.Warning ?? FindMissingCondition(key, valid.Text)) is { } warning)
        {
            Warn(path, warning);
        }
    }

    private AkkaValue? Read(TunableKey key, string text) =>
        key.NamesDispatcher && text is not "" && !IsDispatcher(text) ? null : key.Rule.Read(text);

    private void Reject(string path, TunableKey key, HoconValue value)
    {
        var expected = key.NamesDispatcher ? "the full path of a dispatcher's section within akka" : key.Rule.Expected;
        var found = path != key.Path ? $"an object at {Name}.{key.Path}" : IsSecret(path) ? "another type" : SettingsReader.Found(value);
        if (ChecksAllRoles || (!key.IsLenient && IsRead(key.Scope)))
        {
            problems.Add($"{Label(path)}: expected {expected}, found {found}.");
        }
        else
        {
            Warn(path, $"expected {expected}, found {found}. The node uses the default.");
        }
    }

    private bool IsRead(AkkaScope scope) => ChecksAllRoles || scope switch
    {
        AkkaScope.Cluster => options.Cluster.IsClustered,
        AkkaScope.ClusteredBroker => options.Cluster.IsClustered && options.Node.Roles.HasFlag(NodeRoles.Broker),
        _ => true,
    };

    /// <summary>Returns why a valid value has no visible effect with the other settings; null if it has one.</summary>
    private string? FindMissingCondition(TunableKey key, string? value)
    {
        var needsDebugLog = (key.NeedsDebugLog && value is not ("off" or "0")) || (key.Path, value) is ("loglevel", "DEBUG");
        if (needsDebugLog && options.LogLevel > LogSeverity.Debug)
        {
            return "has no effect, because the node's log omits debug events. Set actorbroker.log-level = debug.";
        }

        if (key.Path is "loglevel" && value is not ("DEBUG" or "INFO") && options.LogLevel <= LogSeverity.Info)
        {
            return "applies only to Akka.NET's first actors. Use actorbroker.log-level for the node's log.";
        }

        if (key.Path is "cluster.distributed-data.gossip-interval")
        {
            return $"{Name}.cluster.sharding.distributed-data.gossip-interval takes precedence, and has a built-in value. Set that key.";
        }

        if (key.Caveat is { } caveat && !ClusterProfile.Has(key.Path, written[key.Path].Text!))
        {
            return caveat;
        }

        if ((key.Path, value) is ($"{AkkaKeys.Tcp}.enable-ssl", "on")
            && !written.Keys.Any(static path => path.StartsWith($"{AkkaKeys.Tcp}.ssl.certificate.", StringComparison.Ordinal)))
        {
            return "the node cannot start without a certificate. Use actorbroker.cluster.tls.";
        }

        var dispatcher = dispatchers.Find(path => key.Path.StartsWith($"{path}.", StringComparison.Ordinal));
        return dispatcher is not null && AkkaDispatcherKeys.IsOfForkJoin(key.Path) && !dispatchers.Exists(UsesForkJoin)
            ? $"has no effect, because {Name}.{dispatcher}.executor is not fork-join-executor."
            : null;
    }

    private bool UsesForkJoin(string dispatcher) => dispatcher is AkkaDispatcherKeys.ForkJoin or AkkaDispatcherKeys.Backoff
        || written.GetValueOrDefault($"{dispatcher}.executor")?.Text is "fork-join-executor"
        || written.GetValueOrDefault($"{dispatcher}.type")?.Text is "ForkJoinDispatcher";

    /// <summary>Any key of a dedicated pool selects it, and its size has no default.</summary>
    private void DropPoolsWithoutSize()
    {
        foreach (var pool in dispatchers.Where(static path => path != AkkaDispatcherKeys.ForkJoin).Select(static path => $"{path}.{Pool}"))
        {
            if (!accepted.ContainsKey($"{pool}.thread-count") && accepted.Remove($"{pool}.threadtype"))
            {
                Warn($"{pool}.threadtype", $"has no effect without {Name}.{pool}.thread-count.");
            }
        }
    }

    /// <summary>With rarer heartbeats than the detector waits for, the nodes would remove each other for ever.</summary>
    private void LimitHeartbeatInterval()
    {
        var maxMs = Math.Max(MillisecondsOf(HeartbeatPause), AdaptedPauseMs) / 2;
        if (MillisecondsOf(HeartbeatInterval) > maxMs)
        {
            var limit = string.Create(CultureInfo.InvariantCulture, $"{maxMs:F0}ms");
            accepted[HeartbeatInterval] = HoconPrinter.Quote(limit);
            Warn(HeartbeatInterval, $"the nodes would remove each other, so the node uses {limit}. Raise {Name}.{HeartbeatPause}.");
        }

        double MillisecondsOf(string path) =>
            HoconUnits.TryDuration(accepted.GetValueOrDefault(path, "").Trim('"'), out var duration) ? duration.TotalMilliseconds : 0;
    }

    /// <summary>Returns the closest key, or one with the same last element in another section.</summary>
    private string? Nearest(string path)
    {
        var last = path[(path.LastIndexOf('.') + 1)..];
        var section = path[..^last.Length];
        var siblings = keys.Keys.Where(key => key.StartsWith(section, StringComparison.Ordinal))
            .Select(key => key[section.Length..]).ToList();
        if (siblings.Count > 0 && NearestName.Find(last.ToLowerInvariant(), siblings) is { } sibling)
        {
            return section + sibling;
        }

        var namesakes = keys.Keys.Where(key => key.EndsWith($".{last}", StringComparison.Ordinal) || key == last).ToList();
        return NearestName.Find(path, namesakes)
            ?? namesakes.MaxBy(key => key.AsSpan().CommonPrefixLength(path))
            ?? (siblings.Count > 0 ? null : NearestName.Find(path.ToLowerInvariant().Trim('"'), keys.Keys));
    }

    private string Label(string path) => $"{SettingsReader.Place(written[path])}{Name}.{path}";

    private void Warn(string path, string warning)
    {
        notes[path] = warning;
        warnings.Add($"{Label(path)}: {warning}");
    }
}
