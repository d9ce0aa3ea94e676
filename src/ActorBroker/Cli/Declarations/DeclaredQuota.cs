using System.Globalization;
using ActorBroker.Client;
using QuotaKey = ActorBroker.Metadata.QuotaKey;

namespace ActorBroker.Cli.Declarations;

/// <summary>The quotas of one user, client id, pair of both, or address.</summary>
internal sealed record DeclaredQuota(int Line, IReadOnlyList<QuotaSubject> Subjects, IReadOnlyDictionary<string, double> Values)
{
    /// <summary>The name of the default entity, as Kafka's tools print it.</summary>
    private const string Default = "<default>";

    private static readonly (string Key, string Type)[] Types =
        [("user", QuotaSubject.UserType), ("clientId", QuotaSubject.ClientType), ("ip", QuotaSubject.IpType)];

    /// <summary>Gets the keys and values that name the entity in a file.</summary>
    public IEnumerable<(string Key, string Name)> Names =>
        from type in Types join subject in Subjects on type.Type equals subject.Type select (type.Key, subject.Name ?? Default);

    public string Title => string.Join(", ", Names.Select(static one => $"{one.Key} {one.Name}"));

    public static string Format(double value) => value.ToString(CultureInfo.InvariantCulture);

    /// <exception cref="DeclarationException">The entry is invalid.</exception>
    public static DeclaredQuota Parse(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a quota", [.. Types.Select(static type => type.Key), "config"]);
        List<QuotaSubject> subjects =
        [
            .. from type in Types
               where entry[type.Key] is not null
               let name = entry.Name(type.Key)
               select new QuotaSubject(type.Type, name == Default ? null : name),
        ];
        return subjects is [] || (subjects.Count > 1 && entry["ip"] is not null)
            ? throw entry.Error($"a quota needs user, clientId, both, or ip. Write {Default} for the default.")
            : entry["config"] is null ? throw entry.Error("config is required.")
            : new(entry.Line, subjects, entry.Settings("config", Read));
    }

    private static double Read(string name, string text, int line)
    {
        var keys = QuotaKey.OfClients.Concat(QuotaKey.Limits).Concat(QuotaKey.OfAddresses).ToDictionary(static key => key.Name);
        var isNumber = double.TryParse(
            DeclarationFields.WithoutUnit(name, text, line), NumberStyles.Float, CultureInfo.InvariantCulture, out var number);
        var problem = !keys.TryGetValue(name, out var key) ? $"unknown quota {name}. {DeclarationFields.Suggest(name, keys.Keys)}"
            : isNumber ? key.ProblemOf(number)
            : $"{name} must be a number.";
        return problem is null ? number : throw new DeclarationException(line, problem);
    }
}
