using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>
/// A JDBC URL. A database takes the parameters that it supports. Of the rest, tuning gets a warning, and all others are rejected.
/// Errors never quote a value.
/// </summary>
internal sealed partial class JdbcUrl
{
    public const string Setting = "connection.url";

    private readonly Dictionary<string, string> parameters = new(StringComparer.OrdinalIgnoreCase);
    private readonly SortedSet<string> supported = new(StringComparer.OrdinalIgnoreCase);

    public JdbcUrl(JdbcOptions options)
    {
        var match = Syntax().Match(options.Url);
        if (!match.Success)
        {
            throw Invalid("The URL must start with jdbc:postgresql:, jdbc:mysql:, jdbc:mariadb: or jdbc:sqlite:.");
        }

        (Scheme, Location) = (match.Groups[1].Value, match.Groups[2].Value);
        foreach (var (name, value) in options.DriverParameters)
        {
            parameters[name] = value;
        }

        foreach (var pair in match.Groups[3].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            parameters[parts[0]] = parts switch
            {
                [_, var value] => WebUtility.UrlDecode(value),
                ["ssl"] => "true",
                _ => throw Invalid("Each URL parameter must be name=value. Write an & in a value as %26."),
            };
        }
    }

    public string Scheme { get; }

    /// <summary>Gets the text between the scheme and the parameters.</summary>
    public string Location { get; }

    public static PluginSettingsException Invalid(string message) => new(Setting, message);

    /// <summary>Parses TCP endpoints only, because a Unix socket would authenticate as the worker's own OS user.</summary>
    public (List<(string Host, int Port)> Servers, string Database) ParseServers(int defaultPort)
    {
        var parts = Location.StartsWith("//", StringComparison.Ordinal) ? Location[2..].Split('/', 2) : [""];
        var servers = new List<(string, int)>();
        foreach (var match in parts[0].Split(',').Select(static server => Endpoint().Match(server)))
        {
            var port = match.Groups[2].Success ? int.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture) : defaultPort;
            servers.Add(match.Success && port is > 0 and <= ushort.MaxValue
                ? (match.Groups[1].Value, port)
                : throw Invalid($"Expected jdbc:{Scheme}://host:port/database, with the user in connection.user."));
        }

        return (servers, parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "");
    }

    /// <param name="allowed">If not empty, the values allowed. The result is spelled as it is here.</param>
    public string? Take(string name, params string[] allowed)
    {
        supported.Add(name);
        if (!parameters.TryGetValue(name, out var value) || allowed.Length == 0)
        {
            return value;
        }

        return Array.Find(allowed, choice => choice.Equals(value, StringComparison.OrdinalIgnoreCase))
            ?? throw Invalid($"The parameter {name} supports only: {string.Join(", ", allowed)}.");
    }

    public bool? TakeFlag(string name) => Take(name, "true", "false") is { } text ? text == "true" : null;

    public int? TakeNumber(string name) => Take(name) switch
    {
        null => null,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw Invalid($"The parameter {name} must be a non-negative integer."),
    };

    /// <summary>Takes a number of milliseconds, and rounds it up to seconds.</summary>
    public int? TakeAsSeconds(string name) => (int?)((TakeNumber(name) + 999L) / 1000);

    public void CheckOtherParameters(PluginContext context)
    {
        foreach (var (name, value) in parameters.Where(parameter => !supported.Contains(parameter.Key)))
        {
            // The OS chooses the TLS version, so a list is harmless only if it allows the current ones.
            if (!Tuning().IsMatch(name) && !(name is "enabledTLSProtocols" or "tlsVersions" && value.Contains("TLSv1.2")))
            {
                throw Invalid($"The driver parameter {name} is not supported. Remove it. Supported: {string.Join(", ", supported)}.");
            }

            context.WarnAboutSetting(Setting, $"The driver parameter {name} is ignored. {IgnoreReasons.Tuning}");
        }
    }

    [GeneratedRegex(
        @"^(?!.*(ssl|tls|cert|auth|credential|factory|plugin|interceptor))"
        + ".*(cache|prep|pool|timeout|buffer|fetch|batch|reconnect|keepalive|nodelay|logg|profile|metrics|timestats|binaryTransfer"
        + "|MeansCurrent|useInformationSchema|useLocal|elideSet|allowMultiQueries|createDatabaseIfNotExist|JDBCCompliantTimezoneShift"
        + "|assumeMinServerVersion|autosave|permitMysqlScheme)", RegexOptions.IgnoreCase)]
    private static partial Regex Tuning();

    [GeneratedRegex(@"^jdbc:(postgresql|mysql|mariadb|sqlite):([^?\0]*)\??([^\0]*)\z")]
    private static partial Regex Syntax();

    [GeneratedRegex(@"^(\w[\w.-]*|\[[0-9a-fA-F:.]+\])(?::([0-9]{1,5}))?\z")]
    private static partial Regex Endpoint();
}
