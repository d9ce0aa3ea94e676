using System.Collections;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>What the command line says about settings.</summary>
public sealed record SettingSources
{
    /// <summary>The last <c>--config</c>; null for none.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>Gets or sets all <c>--config</c> files, in the order in which they apply. The last is <see cref="ConfigFile"/>.</summary>
    internal IReadOnlyList<string> ConfigFiles
    {
        get => ConfigFile is null ? [] : [.. field ?? [], ConfigFile];
        init
        {
            field = [.. value.SkipLast(1)];
            ConfigFile = value is [.., var last] ? last : null;
        }
    }

    /// <summary>Gets whether the files may be only a part of a node's settings, so that no key counts as unused by its role.</summary>
    internal bool ChecksAllRoles { get; init; }

    /// <summary>Gets whether the caller replaces the listeners and the data directories, as a test cluster does.</summary>
    internal bool IsCompletedByCaller { get; init; }

    /// <summary><c>--properties</c>; null for none.</summary>
    public string? PropertiesFile { get; init; }

    /// <summary>Gets each <c>--override name=value</c>, which acts as a last line of the properties file.</summary>
    public IReadOnlyList<string> Overrides { get; init; } = [];

    /// <summary><c>--set key=value</c>, in order.</summary>
    public IReadOnlyList<string> Sets { get; init; } = [];

    /// <summary><c>--data-dir</c>; null for none.</summary>
    public string? DataDir { get; init; }

    /// <summary><c>--listener</c>, each HOST:PORT or NAME://HOST:PORT.</summary>
    public IReadOnlyList<string> Listeners { get; init; } = [];

    /// <summary>The process's environment variables.</summary>
    public IDictionary Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the directory that stands for the root of the image's file system in a test.</summary>
    internal string ImageRoot { get; init; } = "";
}

/// <summary>The options to start with, and what the user should know about them.</summary>
public sealed record LoadedOptions(BrokerOptions Options, IReadOnlyList<string> Warnings)
{
    /// <summary>What the sources say beside reference.conf.</summary>
    internal IReadOnlyList<GivenSetting> Given { get; init; } = [];

    /// <summary>Gets the <c>akka</c> keys that the sources set, under their full names.</summary>
    internal IReadOnlyList<GivenSetting> AkkaGiven { get; init; } = [];

    /// <summary>Gets the defaults that were lowered to fit the node's memory, in bytes.</summary>
    internal IReadOnlyDictionary<string, long> Fitted { get; init; } = new Dictionary<string, long>();

    /// <summary>Gets the guard of a standalone node whose properties name ZooKeeper; null for any other node.</summary>
    internal ZooKeeperGuard? ZooKeeper { get; init; }

    /// <summary>Gets the topics of KAFKA_CREATE_TOPICS.</summary>
    internal IReadOnlyList<ImageTopic> FirstTopics { get; init; } = [];

    /// <summary>Gets the warnings that <c>doctor</c> repeats for as long as the node runs.</summary>
    internal IReadOnlyList<(string What, string Advice)> Hazards { get; init; } = [];

    /// <summary>Gets whether the container runs in place of RabbitMQ's.</summary>
    internal bool ReplacesRabbitMq { get; init; }

    /// <summary>Returns the <c>akka</c> keys that are in effect and differ from a cluster's defaults.</summary>
    internal List<GivenSetting> FindAkkaTuning() =>
        [.. AkkaGiven.Where(static one => !one.IsIgnored && !ClusterProfile.Has(one.Name[(AkkaSection.Name.Length + 1)..], one.Text))];
}

/// <summary>Puts all sources of settings together. The later wins: reference.conf, file, properties, environment, --set, --data-dir and --listener.</summary>
public static class OptionsLoader
{
    internal const int MaxMessages = 100;
    private const int MaxMessageLength = 800;

    /// <exception cref="OptionsException">Something is wrong with the settings; it lists everything that is.</exception>
    public static LoadedOptions Load(SettingSources sources)
    {
        var document = new SettingsDocument();
        var image = ImageEnvironment.Find(sources, document);
        if (image is not null)
        {
            ImageLeftovers.Remove(image, ignored => Preview(sources, ignored));
        }

        var loaded = Load(sources, document, image);
        if (image is not null && loaded?.ZooKeeper?.FindProblem() is { } problem)
        {
            document.Problems.Add(problem);
        }

        return document.Problems.Count == 0
            ? loaded!
            : throw new OptionsException(Abridge(document.Problems)) { Warnings = Abridge(document.Warnings) };
    }

    /// <summary>Returns the options without some of the image's variables, even if they have errors. Null means invalid syntax.</summary>
    private static BrokerOptions? Preview(SettingSources sources, string[] ignored)
    {
        var document = new SettingsDocument();
        var image = ImageEnvironment.Find(sources, document)!;
        Array.ForEach(ignored, image.Remove);
        return Load(sources, document, image)?.Options;
    }

    private static LoadedOptions? Load(SettingSources sources, SettingsDocument document, ImageEnvironment? image)
    {
        var mounted = image is null ? null : ImageSettings.FindPropertiesFile(image);
        var properties = document.ReadProperties(sources.PropertiesFile ?? mounted);
        if (image is not null)
        {
            ImageSettings.Apply(image, properties, document, sources);
        }
        else if (properties.Count > 0 && File.Exists(sources.PropertiesFile))
        {
            ImageSettings.ApplyOnHost(properties, document, sources);
        }

        foreach (var file in sources.ConfigFiles.Concat(image is null ? [] : ImageSettings.FindTuningFiles(image)))
        {
            document.AddFile(file);
        }

        document.AddProperties(properties, sources);
        document.AddEnvironment(sources.Environment);
        foreach (var assignment in sources.Sets)
        {
            document.AddSet(assignment);
        }

        if (sources.DataDir is { } directory)
        {
            document.AddHocon($"--data-dir {directory}", "storage.data-dirs", $"[{HoconPrinter.Quote(directory)}]");
        }

        AddListeners(document, sources.Listeners);
        var loaded = document.Parse() is { } parsed ? Bind(document, parsed, sources, image) : null;
        return image is null || loaded is null ? loaded : loaded with { Options = ImageSettings.AdvertiseRoutes(loaded.Options) };
    }

    private static LoadedOptions? Bind(SettingsDocument document, ParsedHocon parsed, SettingSources sources, ImageEnvironment? image)
    {
        var (problems, warnings) = (document.Problems, document.Warnings);
        new UnprefixedKeys(parsed, problems, warnings).Check();
        var cluster = new KafkaClusterSettings(document);
        if ((cluster.AddDefaults(parsed.Fields) ? document.Parse() : parsed) is not { Fields: var settings })
        {
            return null;
        }

        document.ReportUnused();
        warnings.AddRange(parsed.MissingIncludes.Select(static include =>
            $"{include.Origin}: the include \"{include.Name}\" does not exist, and is skipped. Correct its path, or remove it."));
        var read = new SettingsReader(settings, problems, warnings) { PropertyOf = document.PropertyOf, Security = document.Security };
        if (problems.Count == 0)
        {
            read.RejectPlaceholders();
        }

        var options = OptionsBinder.Bind(read, problems);
        var akka = new AkkaSection(options, problems, warnings) { ChecksAllRoles = sources.ChecksAllRoles };
        akka.Check(settings);
        cluster.CheckSecurity(options);
        ReportLiteralQuotes(document, parsed, options);
        options = options with
        {
            Node = options.Node with { UsesBootstrapServers = cluster.UsesBootstrapServers },
            AkkaHocon = akka.Hocon,
            ClusterAkkaHocon = options.Cluster.IsClustered ? ClusterProfile.AkkaHocon : null,
        };
        var hazards = StartHazards.Find(document, options, sources, image);
        warnings.InsertRange(0, hazards.Select(static hazard => $"{hazard.What}. {hazard.Advice}."));
        return new LoadedOptions(options, Abridge(warnings))
        {
            Hazards = hazards,
            Given = [.. read.Given],
            AkkaGiven = [.. akka.Given],
            ZooKeeper = ZooKeeperGuard.Find(document, options),
            FirstTopics = document.FirstTopics,
            ReplacesRabbitMq = document.ReplacesRabbitMq,
        };
    }

    /// <summary>Existing data or other nodes may depend on the quotes, as in a path or a cookie. Otherwise they are a mistake.</summary>
    private static void ReportLiteralQuotes(SettingsDocument document, ParsedHocon parsed, BrokerOptions options)
    {
        if (parsed.LiteralQuotes.Count == 0)
        {
            return;
        }

        var mayBeInUse = document.Problems.Count == 0 && (options.Cluster.IsClustered || StoredIdentity.Find(options) is not null);
        foreach (var (origin, quote) in parsed.LiteralQuotes)
        {
            var finding = $"{origin}: HOCON does not treat {quote} as a quote";
            if (mayBeInUse)
            {
                document.Warnings.Add($"{finding}, so it is part of the value. To keep that value, enclose all of it in double quotes.");
            }
            else
            {
                document.Problems.Add($"{finding}. Use straight double quotes (\").");
            }
        }
    }

    /// <summary>Keeps the report on a wrong file readable.</summary>
    private static List<string> Abridge(List<string> messages)
    {
        var shown = messages.Take(MaxMessages).Select(static message => TextInput.Excerpt(message, MaxMessageLength)).ToList();
        return messages.Count > MaxMessages ? [.. shown, $"{messages.Count - MaxMessages} more messages are not shown."] : shown;
    }

    /// <summary>What reference.conf says.</summary>
    internal static IEnumerable<GivenSetting> ReadDefaults() => new SettingsReader(new SettingsDocument().Parse()!.Fields, [], []).All;

    private static void AddListeners(SettingsDocument document, IReadOnlyList<string> listeners)
    {
        if (listeners.Count == 0)
        {
            return;
        }

        var named = listeners.Select(listener => listener.Contains("://", StringComparison.Ordinal) ? listener : $"PLAINTEXT://{listener}");
        document.AddHocon($"--listener {string.Join(' ', listeners)}", "listeners", $"[{string.Join(", ", named.Select(HoconPrinter.Quote))}]");
    }
}
