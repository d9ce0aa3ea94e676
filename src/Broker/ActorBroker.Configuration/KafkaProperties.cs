using System.Globalization;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Kafka's broker properties: which of our keys each one sets, and which have no meaning here.</summary>
internal static class KafkaProperties
{
    public const string ControllerListenerNames = "controller.listener.names";
    private const string CleanerRate = "log.cleaner.io.max.bytes.per.second";

    /// <summary>Limits that a listener can have, by the end of their names.</summary>
    private static readonly (string End, string Key)[] LimitsOfListeners =
    [
        (".max.connections", "limits.max-connections-per-listener"),
        (".max.connection.creation.rate", "limits.max-connection-creation-rate-per-listener"),
    ];

    /// <summary>What needs no setting here: controllers have no listeners of Kafka's, a store's type shows in its first bytes, and nodes do not log in to each other with tickets.</summary>
    private static readonly string[] Understood =
    [
        ControllerListenerNames, "ssl.keystore.type", "ssl.truststore.type",
        "sasl.kerberos.kinit.cmd", "sasl.kerberos.min.time.before.relogin", "sasl.kerberos.ticket.renew.jitter", "sasl.kerberos.ticket.renew.window.factor",
    ];

    private static readonly Dictionary<string, Target> ByName = Index();

    private static HashSet<string>? allOfKafka;

    /// <summary>The key of ours that it sets; null for none.</summary>
    public static SettingKey? Find(string name) =>
        Array.Find(LimitsOfListeners, limit => IsOfListener(name, limit.End)) is { Key: { } key } ? SettingKeys.ByName[key] : Find(name, out _)?.Key;

    /// <summary>Whether it needs no key of ours: what it says is known without it.</summary>
    public static bool IsUnderstood(string name) =>
        ConfigProviders.IsDeclaration(name) || Array.Exists(Understood, known =>
            name == known || (ListenerKeys.IsKafkas(name) && name.EndsWith("." + known, StringComparison.Ordinal)));

    /// <summary>Whether Kafka has it, ours or not.</summary>
    public static bool IsKafkas(string name) => (allOfKafka ??= LoadNames()).Contains(name) || ListenerKeys.IsKafkas(name);

    /// <summary>The property of Kafka's that was probably meant.</summary>
    public static string? Nearest(string name)
    {
        _ = IsKafkas(name);
        return NearestName.Find(name, allOfKafka!);
    }

    /// <summary>
    /// Translates properties of one source. Of several for the same key the one that Kafka prefers counts (<c>log.retention.ms</c> before
    /// <c>log.retention.hours</c>). What has no meaning here is handed to <paramref name="unused"/>.
    /// </summary>
    public static IEnumerable<Translated> Translate(IReadOnlyList<Property> properties, Action<Property> unused)
    {
        // As in a Java properties file, the last one of the same name counts.
        var last = new Dictionary<string, Property>();
        foreach (var property in properties)
        {
            last[property.Name] = property;
        }

        foreach (var (end, key) in LimitsOfListeners)
        {
            var limits = last.Values.Where(property => IsOfListener(property.Name, end)).ToList();
            if (limits.Count > 0)
            {
                var elements = limits.Select(property => HoconPrinter.Quote($"{property.Name[ListenerKeys.KafkaPrefix.Length..^end.Length]}:{property.Value.Trim()}"));
                // Beside those of other listeners that were set before.
                yield return new(SettingKeys.ByName[key].FullName, $"${{?{SettingKey.Root}.{key}}} [{string.Join(", ", elements)}]", limits[0]);
            }
        }

        foreach (var property in last.Values.Where(static property => !Array.Exists(LimitsOfListeners, limit => IsOfListener(property.Name, limit.End))))
        {
            if (Find(property.Name, out var listener) is not { } target)
            {
                if (!IsUnderstood(property.Name))
                {
                    unused(property);
                }

                continue;
            }

            var prefix = listener is null ? "" : $"{ListenerKeys.KafkaPrefix}{listener}.";
            var preferred = NamesOf(target.Key).Take(target.Priority).Any(kafka => last.ContainsKey(prefix + kafka.Name));
            if (!preferred && !IsController(listener, last) && !(IsListenerList(property.Name) && HasNoClientListener(last)))
            {
                var name = listener is null ? target.Key.FullName : $"{SettingKey.Root}.{ListenerKeys.Section}.{HoconPrinter.Quote(listener)}.{target.Key.Name}";
                yield return new(name, Value(property, target.Key, target.Factor, last), property);
            }
        }
    }

    /// <summary>
    /// Returns whether a whole-number property has a fraction. HOCON would read <c>log.retention.hours=1.5</c> as
    /// milliseconds, and <c>60.000</c> as 60. <c>60000.0</c> is unambiguous if the unit is milliseconds or bytes.
    /// </summary>
    public static bool HasFraction(Property property) =>
        Find(property.Name, out _) is { } target && property.Name != CleanerRate
        && (target.Key.Kind is SettingKind.Duration or SettingKind.Size || Path.GetExtension(target.Key.Name) is ".ms" or ".bytes")
        && property.Value.AsSpan().ContainsAny(target.Factor == 1 ? "." : ".eE")
        && !(target.Factor == 1 && property.Value is [.., '.', '0'] or [.., '.', '0', '0'])
        && double.TryParse(property.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    /// <summary>Returns the names of a key in order of precedence. A mechanism's setting may have the mechanism as a prefix.</summary>
    private static KafkaName[] NamesOf(SettingKey key) => key.Kafka switch
    {
        [var name] when name.Name.StartsWith("sasl.oauthbearer.", StringComparison.Ordinal) =>
            [name with { Name = "oauthbearer." + name.Name }, name],
        [var name] when name.Name.StartsWith("sasl.kerberos.", StringComparison.Ordinal) =>
            [name with { Name = "gssapi." + name.Name }, name],
        var names => names,
    };

    private static bool IsListenerList(string name) => name is "listeners" or "advertised.listeners" or "listener.security.protocol.map";

    private static bool HasNoClientListener(Dictionary<string, Property> all) =>
        "controller".Equals(all.GetValueOrDefault("process.roles")?.Value, StringComparison.OrdinalIgnoreCase)
        && all.TryGetValue("listeners", out var listeners) && !List(listeners, ',', all).Any();

    private static bool IsOfListener(string name, string end) =>
        name.Length > ListenerKeys.KafkaPrefix.Length + end.Length && name.StartsWith(ListenerKeys.KafkaPrefix, StringComparison.Ordinal) && name.EndsWith(end, StringComparison.Ordinal);

    /// <param name="listener">The listener whose own setting it is; null for one of all.</param>
    private static Target? Find(string name, out string? listener)
    {
        listener = null;
        return ByName.GetValueOrDefault(name) ?? (ListenerKeys.IsKafkas(name) ? FindOfListener(name[ListenerKeys.KafkaPrefix.Length..], out listener) : null);
    }

    /// <summary>A listener's name may have dots of its own.</summary>
    private static Target? FindOfListener(string name, out string? listener)
    {
        for (var dot = name.IndexOf('.'); dot > 0; dot = name.IndexOf('.', dot + 1))
        {
            if (ByName.TryGetValue(name[(dot + 1)..], out var target) && target.Key.IsOfListeners)
            {
                listener = name[..dot];
                return target;
            }
        }

        listener = null;
        return null;
    }

    private static bool IsController(string? listener, Dictionary<string, Property> all) =>
        listener is not null && all.TryGetValue(ControllerListenerNames, out var controllers) && Elements(controllers).Contains(listener, StringComparer.OrdinalIgnoreCase);

    private static string Value(Property property, SettingKey key, long factor, Dictionary<string, Property> all) => key.Kind switch
    {
        SettingKind.List => "[" + string.Join(", ", List(property, key.Separator, all).Select(HoconPrinter.Quote)) + "]",
        SettingKind.Text when property.Value.Length == 0 => "null",
        // The one that Kafka counts in fractions, and without a word for no limit.
        SettingKind.Size when property.Name == CleanerRate && double.TryParse(property.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var rate) =>
            HoconPrinter.Quote((rate < long.MaxValue ? (long)rate : 0).ToString(CultureInfo.InvariantCulture)),
        _ when factor != 1 && long.TryParse(property.Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) =>
            HoconPrinter.Quote((number < 0 ? number : number > long.MaxValue / factor ? long.MaxValue : number * factor).ToString(CultureInfo.InvariantCulture)),
        _ => HoconPrinter.Quote(property.Value),
    };

    /// <summary>A comma-separated list. Controller listeners are left out: controllers talk through the actor runtime.</summary>
    private static IEnumerable<string> List(Property property, char separator, Dictionary<string, Property> all)
    {
        var elements = Elements(property, separator);
        if (!IsListenerList(property.Name) || !all.TryGetValue(ControllerListenerNames, out var controllers))
        {
            return elements;
        }

        var names = Elements(controllers);
        return elements.Where(element => !names.Contains(element[..Math.Max(0, element.IndexOf(':'))], StringComparer.OrdinalIgnoreCase));
    }

    private static string[] Elements(Property property, char separator = ',') => property.Value.Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static Dictionary<string, Target> Index()
    {
        var index = new Dictionary<string, Target>();
        foreach (var key in SettingKeys.All)
        {
            var names = NamesOf(key);
            for (var i = 0; i < names.Length; i++)
            {
                index.Add(names[i].Name, new Target(key, i, names[i].Factor));
            }
        }

        return index;
    }

    private static HashSet<string> LoadNames()
    {
        using var stream = typeof(KafkaProperties).Assembly.GetManifestResourceStream("kafka-properties.txt")!;
        using var reader = new StreamReader(stream);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }

    /// <summary>What a property sets.</summary>
    /// <param name="Priority">0 for the property that counts before the others of the same key.</param>
    private sealed record Target(SettingKey Key, int Priority, long Factor);

    /// <summary>A property in our words.</summary>
    /// <param name="Name">The whole path of the key.</param>
    /// <param name="Hocon">The value as HOCON.</param>
    internal sealed record Translated(string Name, string Hocon, Property Property);
}
