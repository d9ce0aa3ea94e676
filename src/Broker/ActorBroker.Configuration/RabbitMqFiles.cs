using System.Text.RegularExpressions;

namespace ActorBroker.Configuration;

/// <summary>Reads RabbitMQ's configuration files and its list of plug-ins, at the paths of its images.</summary>
internal sealed partial class RabbitMqFiles(ImageEnvironment image)
{
    /// <summary>The file to which the image's rabbitmq-plugins appends, because enabled_plugins is often read-only.</summary>
    public const string AddedPlugins = "/tmp/rabbitmq-added-plugins";

    public const string Home = "/etc/rabbitmq";

    /// <summary>Returns the settings under the names of rabbitmq.conf. The last of a name takes effect.</summary>
    public List<Property> ReadSettings()
    {
        var main = image.Take("RABBITMQ_CONFIG_FILE") ?? $"{Home}/rabbitmq";
        var more = image.Take("RABBITMQ_CONFIG_FILES") ?? $"{Home}/conf.d";
        string[] paths =
        [
            main, $"{main}.conf", $"{main}.config", .. List(more.Replace("/*.conf", ""), "*.conf"), "/bitnami/rabbitmq/conf/custom.conf",
            image.Take("RABBITMQ_ADVANCED_CONFIG_FILE") ?? $"{Home}/advanced.config",
        ];
        List<Property> settings = [];
        foreach (var path in paths)
        {
            if (Read(path) is { } text)
            {
                settings.AddRange(path.EndsWith(".config", StringComparison.Ordinal) ? ReadErlang(path, text) : ReadConf(path, text));
            }
        }

        const string Arguments = "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS";
        return image.Take(Arguments) is { } arguments ? [.. settings, .. ReadErlang(Arguments, arguments)] : settings;
    }

    public List<string> ReadPlugins()
    {
        var lists = string.Join('\n', Read(image.Take("RABBITMQ_ENABLED_PLUGINS_FILE") ?? $"{Home}/enabled_plugins"), Read(AddedPlugins),
            image.Take("RABBITMQ_PLUGINS"), image.Take("RABBITMQ_ENABLED_PLUGINS"));
        return [.. Word().Matches(ErlangComment().Replace(lists, "")).Select(static match => match.Value).Distinct()];
    }

    /// <summary>Returns the matching files of a directory in order, or else the path itself.</summary>
    public IEnumerable<string> List(string path, string pattern) => !Directory.Exists(image.PathOf(path)) ? [path]
        : Directory.EnumerateFiles(image.PathOf(path), pattern).Select(file => $"{path}/{Path.GetFileName(file)}")
            .Order(StringComparer.Ordinal);

    /// <summary>Returns null for a missing file, and for the directory that Docker mounts in its place.</summary>
    public string? Read(string path)
    {
        if (Directory.Exists(image.PathOf(path)))
        {
            image.Warn(path, "this is a directory, and is ignored. Check the path of the file that is mounted there.");
            return null;
        }

        return image.FindFile(path) is null ? null : image.Read(path, path);
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(?<=^(?:[^""\n]|""[^""\n]*"")*)%.*", RegexOptions.Multiline)]
    private static partial Regex ErlangComment();

    [GeneratedRegex(@"\b(load_definitions|default_user|default_pass|default_vhost)[\s,'\\]+(?:<<)?""([^""]*)""")]
    private static partial Regex ErlangText();

    [GeneratedRegex(@"\b(auth_backends|auth_mechanisms|ssl_listeners|cluster_nodes|cluster_formation|loopback_users)[\s,{]+\[\s*[^\s\]]")]
    private static partial Regex ErlangEssential();

    [GeneratedRegex(@"\b(ssl_options|rabbitmq_trust_store)[\s,{]+\[\s*[^\s\]]")]
    private static partial Regex ErlangTls();

    [GeneratedRegex(@"\bloopback_users[\s,'""\\]+\[\s*\]")]
    private static partial Regex ErlangNoLoopbackUsers();

    [GeneratedRegex(@"^([^\s=]+)\s*=\s*(?:'(.*)'|([^#]*?))\s*(?:#.*)?$")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Placeholder();

    private IEnumerable<Property> ReadConf(string path, string text)
    {
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            var place = $"{path}:{index + 1}";
            if (line is "" or ['#', ..])
            {
                continue;
            }

            if (Assignment().Match(line) is not { Success: true, Groups: var parts })
            {
                image.Fail(place, "expected key = value.");
                continue;
            }

            var value = Placeholder().Replace(parts[2].Value + parts[3].Value, match => Substitute(place, match.Groups[1].Value));
            yield return new(parts[1].Value, value, index + 1) { Source = path };
        }
    }

    private string Substitute(string place, string variable)
    {
        if (!image.Has(variable))
        {
            image.Fail(place, $"the variable {variable} is not set.");
        }

        return image.Take(variable) ?? "";
    }

    private IEnumerable<Property> ReadErlang(string source, string text)
    {
        text = ErlangComment().Replace(text, "");
        image.Warn(source, "of settings in Erlang's syntax, only load_definitions and the default user and virtual host apply.");
        foreach (Match match in ErlangEssential().Matches(text))
        {
            image.Security.Report(Unread(match));
        }

        foreach (Match match in ErlangTls().Matches(text))
        {
            image.Security.Report(Unread(match) with { WasAccepted = true });
        }

        return ErlangText().Matches(text)
            .Select(match => new Property(match.Groups[1].Value, match.Groups[2].Value, 0) { Source = source })
            .Concat(ErlangNoLoopbackUsers().IsMatch(text) ? [new("loopback_users", "none", 0) { Source = source }] : []);

        UnsupportedSecurity Unread(Match key) => new(source, $"{key.Groups[1]} is not read in Erlang's syntax", "Move it to rabbitmq.conf");
    }
}
