using System.Collections;
using System.Text;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>
/// All sources of settings as one HOCON document, so that a later source may refer to an earlier one. Each source is an include under its own name,
/// which is what errors show.
/// </summary>
internal sealed class SettingsDocument
{
    internal const string ReferenceName = "reference.conf";
    private const string EnvironmentPrefix = "ACTORBROKER__";
    private const int MaxUnusedProperties = 1_000;

    private readonly StringBuilder includes = new();
    private readonly Dictionary<string, HoconSource> sources = [];
    private readonly List<string> problems = [];
    private readonly List<string> warnings = [];
    private readonly List<Property> properties = [];
    private readonly List<Property> unused = [];
    private readonly Dictionary<string, Dictionary<int, Property>> translated = [];
    private ConfigProviders? providers;

    public SettingsDocument()
    {
        Add(ReferenceName, ReadReference());
    }

    /// <summary>What the user should know, though the node can start.</summary>
    public List<string> Warnings => warnings;

    /// <summary>What is wrong with the sources themselves.</summary>
    public List<string> Problems => problems;

    /// <inheritdoc cref="LoadedOptions.FirstTopics"/>
    public IReadOnlyList<ImageTopic> FirstTopics { get; set; } = [];

    public SecurityGuard Security => field ??= new(problems);

    /// <inheritdoc cref="LoadedOptions.ReplacesRabbitMq"/>
    public bool ReplacesRabbitMq { get; set; }

    public void AddFile(string file)
    {
        try
        {
            Add(file, TextInput.ReadText(file), Path.GetDirectoryName(Path.GetFullPath(file)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"--config {file}: {Reason(error)}");
        }
    }

    /// <summary>Returns the properties of a file, if one is given. A failure is added to the problems.</summary>
    public List<Property> ReadProperties(string? file)
    {
        try
        {
            return file is null ? [] : PropertiesFile.Read(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problems.Add($"--properties {file}: {Reason(error)}");
            return [];
        }
    }

    /// <summary>Adds the properties with their overrides. Config providers may be declared there or with <c>--set</c>.</summary>
    public void AddProperties(List<Property> read, SettingSources given)
    {
        read.AddRange(given.Overrides.Select(text => Assignment("--override", text, problems)).OfType<Property>());
        var sets = given.Sets.Select(static text => Assignment("--set", text, [])).OfType<Property>();
        providers = new ConfigProviders(read.Concat(sets), given.Environment);
        if (read.Count > 0)
        {
            AddProperties([.. read.GroupBy(static property => property.Name).Select(static group => group.Last())]);
        }
    }

    /// <summary>Returns the property of this name that takes precedence, from the file or the command line.</summary>
    public Property? Find(string name) => properties.FindLast(property => property.Name == name);

    /// <summary>Returns the property that a value was translated from, or null if the value is from another source.</summary>
    public Property? PropertyOf(HoconValue value) =>
        translated.GetValueOrDefault(value.Origin.Source ?? "")?.GetValueOrDefault(value.Origin.Line);

    /// <summary>Sets a key that follows from a Kafka property.</summary>
    public void AddImplied(Property cause, string key, string value)
    {
        unused.RemoveAll(property => property.Name == cause.Name);
        AddTranslated(cause.Source, [new($"{SettingKey.Root}.{key}", HoconPrinter.Quote(value), cause)]);
    }

    /// <summary>Reports the properties that set nothing.</summary>
    public void ReportUnused()
    {
        if (unused.Count > MaxUnusedProperties)
        {
            problems.Add($"{unused[0].Source}: more than {MaxUnusedProperties} properties are unknown. Check that it is the right file.");
            return;
        }

        foreach (var property in unused.Where(property => ReferenceEquals(Find(property.Name), property)))
        {
            if (UnusedProperties.FindUnsupported(property) is { } key)
            {
                Security.Report(key);
            }
            else if (UnusedProperties.Error(property) is { } error)
            {
                problems.Add($"{property.Label}: {error}");
            }
            else if (UnusedProperties.Warning(property.Name) is { } warning)
            {
                warnings.Add($"{property.Label}: {warning}");
            }
        }
    }

    /// <summary>Reads <c>ACTORBROKER__GROUP__SOME_KEY</c>.</summary>
    public void AddEnvironment(IDictionary variables)
    {
        foreach (DictionaryEntry variable in variables)
        {
            if (variable.Key is not string name || !name.StartsWith(EnvironmentPrefix, StringComparison.Ordinal) || variable.Value is not string value)
            {
                continue;
            }

            var key = name[EnvironmentPrefix.Length..].Replace("__", ".").Replace('_', '-').ToLowerInvariant();
            if (IsAkkas(key))
            {
                AddAkka($"environment variable {name}", key, value);
            }
            else
            {
                AddSetting($"environment variable {name}", key, value);
            }
        }
    }

    /// <summary>Adds <c>key=value</c> of the command line; the key is ours or Kafka's.</summary>
    public void AddSet(string assignment)
    {
        if (Assignment("--set", assignment, problems) is not { } written)
        {
            return;
        }

        var property = Resolve(written);
        var (name, value) = (property.Name, property.Value);
        if (KafkaProperties.Find(name) is { } kafkas)
        {
            AddKafka(SourceOf(kafkas, name, assignment), property);
        }
        else if (IsAkkas(name))
        {
            AddAkka(AkkaSection.IsSecret(name) ? $"--set {name}=…" : SourceOf(null, name, assignment), name, value);
        }
        else if (KafkaProperties.IsUnderstood(name))
        {
            return;
        }
        else if (!SettingKeys.ByName.ContainsKey(name) && (KafkaProperties.IsKafkas(name) || UnusedProperties.Replacement(name) is not null))
        {
            unused.Add(property);
        }
        else if (!SettingKeys.ByName.ContainsKey(name) && !IsInOurSections(name) && KafkaProperties.Nearest(name) is { } nearest)
        {
            problems.Add($"--set {assignment}: unknown key '{name}'; did you mean '{nearest}'?");
        }
        else
        {
            AddSetting(SourceOf(ListenerKeys.Find(WithoutRoot(name)), name, assignment), name,
                value == written.Value ? value : HoconPrinter.Quote(value));
        }
    }

    /// <summary>What problems with the value begin with: the assignment, unless it tells a secret.</summary>
    private static string SourceOf(SettingKey? key, string name, string assignment) =>
        key is { IsSecret: true } || HasUrlCredentials(assignment) ? $"--set {name}=…" : $"--set {assignment}";

    private static bool HasUrlCredentials(string text) => text.Split("://", 2) is [_, var rest] && rest.Contains('@');

    public static string WithoutRoot(string name) => name.StartsWith(SettingKey.Root + ".", StringComparison.Ordinal) ? name[(SettingKey.Root.Length + 1)..] : name;

    /// <summary>Sets one key, whose value is HOCON already.</summary>
    public void AddHocon(string source, string key, string hocon) => Add(source, $"{SettingKey.Root}.{key} = {hocon}");

    /// <summary>Parses everything; null when that is not possible, with the reason among the problems.</summary>
    public ParsedHocon? Parse()
    {
        try
        {
            return HoconDocument.Read(new HoconSource(includes.ToString(), null, sources.GetValueOrDefault));
        }
        catch (HoconException error)
        {
            var isProperties = error.Message.Contains(".properties:", StringComparison.Ordinal) && translated.Count == 0;
            problems.Add(error.Message + (isProperties ? " --config reads HOCON; pass a properties file with --properties." : ""));
            return null;
        }
    }

    public static Property? Assignment(string option, string text, List<string> errors)
    {
        if (text.Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value])
        {
            return new Property(name, value, 0) { Source = option };
        }

        errors.Add($"{option} {text}: expected key=value.");
        return null;
    }

    /// <summary>Replaces the placeholders of a property, checks its syntax and records it.</summary>
    private Property Resolve(Property property)
    {
        try
        {
            // A replacement inside a HOCON list or string would be parsed as HOCON. SettingsReader rejects such a placeholder.
            var isHocon = property.Value is ['[' or '{' or '"', ..] && KafkaProperties.Find(property.Name) is null;
            property = isHocon || providers is null ? property : property with { Value = providers.Resolve(property.Value) };
        }
        catch (FormatException error)
        {
            problems.Add($"{property.Label}: {error.Message}");
        }

        if (KafkaProperties.HasFraction(property))
        {
            problems.Add($"{property.Label}: expected a whole number without separators, found \"{property.Value}\".");
        }

        if (property.Name == "broker.id")
        {
            warnings.Add($"{property.Label}: Kafka 4.4 deprecates this name. Use node.id, which takes precedence.");
        }

        if (property.Pitfall is { } pitfall)
        {
            warnings.Add($"{property.Label}: {pitfall}");
        }

        properties.Add(property);
        return property;
    }

    private void AddProperties(List<Property> written)
    {
        List<Property> others = [];
        var settings = KafkaProperties.Translate(written.ConvertAll(Resolve), others.Add).ToList();
        foreach (var property in others)
        {
            var name = WithoutRoot(property.Name);
            if (!ListenerKeys.IsKafkas(name) && (name != property.Name || ListenerKeys.Find(name) is not null))
            {
                var isList = property.Value.StartsWith('[') && ListenerKeys.Find(name)?.Kind == SettingKind.List;
                settings.Add(new($"{SettingKey.Root}.{name}", isList ? property.Value : HoconPrinter.Quote(property.Value), property));
            }
            else
            {
                unused.Add(property);
            }
        }

        AddTranslated(written[0].Source, settings.Where(static setting => setting.Property.Line > 0));
        foreach (var setting in settings.Where(static setting => setting.Property.Line == 0))
        {
            AddTranslated(setting.Property.Label, [setting]);
        }
    }

    /// <summary>Each setting keeps its line, so that errors name the place in the properties file.</summary>
    private void AddTranslated(string source, IEnumerable<KafkaProperties.Translated> settings)
    {
        var text = new StringBuilder();
        var lines = new Dictionary<int, Property>();
        var line = 1;
        foreach (var (name, hocon, property) in settings.OrderBy(static setting => setting.Property.Line))
        {
            var number = Math.Max(property.Line, 1);
            text.Append('\n', number - line).Append(name).Append(" = ").Append(hocon);
            lines[line = number] = property;
        }

        translated[Add(source, text.ToString())] = lines;
    }

    private void AddKafka(string source, Property property)
    {
        foreach (var setting in KafkaProperties.Translate([property], _ => { }))
        {
            Add(source, $"{setting.Name} = {setting.Hocon}");
        }
    }

    private static bool IsAkkas(string name) => name.StartsWith($"{AkkaSection.Name}.", StringComparison.Ordinal);

    private void AddAkka(string source, string name, string value) => Add(source, $"{name} = {HoconText.Value(value, null)}");

    private void AddSetting(string source, string name, string value)
    {
        var key = WithoutRoot(name);
        var known = ListenerKeys.Find(key);

        // The reader splits a list with its own separator. Super users can also be separated by commas here.
        var hasOwnSeparator = known is { Separator: not ',' and var separator }
            && (key != "authorizer.super-users" || value.Contains(separator, StringComparison.Ordinal));
        Add(source, $"{SettingKey.Root}.{key} = {HoconText.Value(value, hasOwnSeparator ? null : known?.Kind)}");
    }

    /// <summary>Whether a name was meant as one of ours: otherwise a mistyped one was probably meant as Kafka's.</summary>
    private static bool IsInOurSections(string name)
    {
        var section = name.Split('.', 2)[0];
        return section is SettingKey.Root or ListenerKeys.Section || SettingKeys.All.Any(key => key.Name.StartsWith(section + ".", StringComparison.Ordinal));
    }

    /// <param name="directory">Where the text looks for what it includes; null for the current directory.</param>
    /// <returns>The unique name of the source.</returns>
    private string Add(string name, string text, string? directory = null)
    {
        var unique = name;
        for (var i = 2; sources.ContainsKey(unique); i++)
        {
            unique = $"{name} ({i})";
        }

        directory ??= Environment.CurrentDirectory;
        sources.Add(unique, HoconSource.In(directory, text, unique, static file => TextInput.ReadText(file), ClusterProfile.FindInclude));
        includes.Append("include ").Append(HoconPrinter.Quote(unique)).Append('\n');
        return unique;
    }

    internal static string ReadReference() => ReadResource(ReferenceName);

    internal static string ReadResource(string name)
    {
        using var stream = typeof(SettingsDocument).Assembly.GetManifestResourceStream(name)!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    private static string Reason(Exception error) => error is FileNotFoundException or DirectoryNotFoundException ? "there is no such file." : error.Message;
}
