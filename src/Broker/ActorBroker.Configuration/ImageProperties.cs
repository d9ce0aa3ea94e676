using ActorBroker.Hocon;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The Kafka properties of a container, in order of precedence: the last of a name takes effect.</summary>
internal sealed class ImageProperties(List<Property> all)
{
    public Property? Find(string name) => all.FindLast(property => property.Name == name);

    public string? this[string name] => Find(name)?.Value;

    /// <param name="variable">The variable that messages about the property name.</param>
    public void Set(string variable, string name, string value) => all.Add(new(name, value, 0) { Source = $"{variable}:" });

    /// <summary>Sets a property unless the container sets it.</summary>
    public void SetDefault(string variable, string name, string? value)
    {
        if (value is not null && Find(name) is null)
        {
            Set(variable, name, value);
        }
    }

    /// <summary>Adds to one of our list settings. The items may contain commas.</summary>
    public void Append(string variable, string key, IEnumerable<string> items)
    {
        var quoted = string.Join(", ", items.Select(HoconPrinter.Quote));
        if (quoted.Length > 0)
        {
            var before = this[key] switch
            {
                null or "[]" => "",
                ['[', .. var inner, ']'] => $"{inner}, ",
                var text => string.Concat(ConfigDefinition.SplitList(text).Select(static item => $"{HoconPrinter.Quote(item)}, ")),
            };
            Set(variable, key, $"[{before}{quoted}]");
        }
    }

    public void Replace(Property property, Property replacement) =>
        all[all.FindLastIndex(one => ReferenceEquals(one, property))] = replacement;

    public void Remove(string name) => all.RemoveAll(property => property.Name == name);

    public List<Property> ToList() => [.. all];

    public IReadOnlyList<string> ListOf(string name) => [.. ConfigDefinition.SplitList(this[name] ?? "")];

    /// <summary>Returns the names of all listeners, in lower case.</summary>
    public IEnumerable<string> ListenerNames() => ListOf("listeners").Concat(ListOf("advertised.listeners"))
        .Select(static listener => listener.Split(':')[0].ToLowerInvariant()).Distinct();

    /// <summary>Returns the names of the listeners for clients whose protocol matches.</summary>
    public List<string> ClientListeners(Func<SecurityProtocol, bool> matches) =>
    [
        .. ListenerNames().Except(ListOf(KafkaProperties.ControllerListenerNames), StringComparer.OrdinalIgnoreCase)
            .Where(name => ProtocolOf(name) is { } protocol && matches(protocol)),
    ];

    /// <summary>Returns null if the listener has no known protocol.</summary>
    public SecurityProtocol? ProtocolOf(string listener) => SecurityProtocols.Parse(
        ListOf("listener.security.protocol.map").Select(static entry => entry.Split(':', StringSplitOptions.TrimEntries))
            .FirstOrDefault(parts => parts.Length == 2 && parts[0].Equals(listener, StringComparison.OrdinalIgnoreCase))?[1]
        ?? listener.ToUpperInvariant());
}
