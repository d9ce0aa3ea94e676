namespace Architecture.Tests;

/// <summary>Generates the manual's promise between releases from the lists that tests/Compatibility guards.</summary>
public sealed class CompatibilityPageTests
{
    private const string Page = "docs/reference/compatibility.md";
    private const string Lists = "tests/Compatibility/released";
    private const string Marker =
        "<!-- The rest is generated: UPDATE_DOCS=yes dotnet test tests/Unit/Architecture.Tests --filter CompatibilityPage -->\n";

    /// <summary>The layer whose projects have a public API list only for the types that the users' packages expose.</summary>
    private const string SharedLayer = "Common";

    private static readonly Dictionary<string, string> SettingKinds = new()
    {
        ["client"] = ".NET client settings",
        ["client-metrics"] = "client metrics settings",
        ["group"] = "group settings",
        ["node"] = "HOCON keys",
        ["property"] = "Kafka broker properties",
        ["topic"] = "topic settings",
    };

    [Fact]
    public void The_page_promises_every_guarded_interface()
    {
        var expected = Read(Page).Split(Marker)[0] + Marker + Generate();
        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "yes")
        {
            File.WriteAllText(Path.Combine(Checkout.Root, Page), expected);
        }

        Assert.True(expected == Read(Page), $"{Page} is out of date. Run this test with UPDATE_DOCS=yes.");
    }

    [Fact]
    public void The_readme_offers_only_packages_for_users()
    {
        var offered = Read("README.md").Split('\n')
            .Where(static line => line.StartsWith("| `ActorBroker.", StringComparison.Ordinal))
            .SelectMany(static row => row.Split('|')[1].Split('`'))
            .Where(static name => name.StartsWith("ActorBroker.", StringComparison.Ordinal))
            .ToList();

        Assert.NotEmpty(offered);
        Assert.Empty(offered.Except(FindPackages(isShared: false)));
    }

    private static string Generate()
    {
        var rows = Directory.GetFiles(Path.Combine(Checkout.Root, Lists), "*.txt")
            .Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal).Select(Row);
        var packages = FindPackages(isShared: false).Select(static name => $"- `{name}`");
        return $"""

            | interface | what keeps working | complete list |
            |---|---|---|
            {string.Join('\n', rows)}

            The public types and members of these .NET packages keep working too:

            {string.Join('\n', packages)}

            So do the types that they expose from {Enumerate(FindPackages(isShared: true).Select(static name => $"`{name}`"))}.
            All other assemblies are infrastructure. Their released public types stay, but are not meant to be used directly.

            """.ReplaceLineEndings("\n");
    }

    private static string Row(string list)
    {
        var lines = File.ReadAllLines(Path.Combine(Checkout.Root, Lists, list));
        var (subject, promise) = list switch
        {
            "commands.txt" => ("[Commands](commands.md)", "Commands, verbs, flags, and the scripts in `deploy/bin`"),
            "json-fields.txt" => ("Output of commands", "The fields that `--json` prints"),
            "metrics.txt" => ("[Metrics](metrics.md)", "Their names"),
            "routes.txt" => ("HTTP", $"The routes, query parameters and JSON fields under {Enumerate(FindPrefixes(lines))}"),
            "settings.txt" => ("[Settings](settings.md)", $"The names of {Enumerate(FindSettingKinds(lines))}"),
            _ => throw new InvalidOperationException($"{Lists}/{list} is not described. Add its promise to {nameof(Row)}."),
        };
        return $"| {subject} | {promise} | [{list}](../../{Lists}/{list}) |";
    }

    /// <summary>Returns the services' path prefixes, from lines such as <c>GET /api/v1/nodes response id</c>.</summary>
    private static IEnumerable<string> FindPrefixes(string[] routes) => routes
        .Select(static route => route.Split(' ')[1].Split('/'))
        .Select(static path => path[1] == "api" ? $"`/api/{path[2]}`" : $"`/{path[1]}`")
        .Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<string> FindSettingKinds(string[] settings) =>
        settings.Select(static setting => setting.Split(' ')[0]).Distinct().Select(static kind => SettingKinds[kind]);

    private static IEnumerable<string> FindPackages(bool isShared) =>
        Directory.GetDirectories(Path.Combine(Checkout.Root, "src"))
            .Where(layer => (Path.GetFileName(layer) == SharedLayer) == isShared)
            .SelectMany(Directory.GetDirectories)
            .Where(static project => File.Exists(Path.Combine(project, "PublicAPI.Shipped.txt")))
            .Select(static project => Path.GetFileName(project)).Order(StringComparer.Ordinal);

    private static string Enumerate(IEnumerable<string> items)
    {
        var all = items.ToArray();
        return all.Length == 1 ? all[0] : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path)).ReplaceLineEndings("\n");
}
