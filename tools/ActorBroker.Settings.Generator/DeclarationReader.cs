using System.Collections;
using System.Reflection;
using System.Xml.Linq;
using ActorBroker.Model.Options;

namespace ActorBroker.Settings.Generator;

/// <summary>Reads the declarations from the compiled model: its attributes, its initializers and its documentation file.</summary>
internal sealed class DeclarationReader(string modelPath)
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Assembly model = Assembly.LoadFrom(modelPath);
    private readonly Dictionary<string, XElement?> summaries = XDocument
        .Load(Path.ChangeExtension(modelPath, ".xml"), LoadOptions.PreserveWhitespace).Descendants("member")
        .DistinctBy(static member => (string)member.Attribute("name")!)
        .ToDictionary(static member => (string)member.Attribute("name")!, static member => member.Element("summary"));

    public DeclaredSection ReadRoot()
    {
        var root = ReadSection("", model.GetType("ActorBroker.Model.Options.BrokerOptions", throwOnError: true)!, null);
        return root.Descendants().GroupBy(static declared => declared.Path).FirstOrDefault(static same => same.Count() > 1) is { } twice
            ? throw new InvalidDataException($"{twice.Key} is declared twice.")
            : root;
    }

    private DeclaredSection ReadSection(string path, Type record, string? kafkaPrefix)
    {
        var defaults = Activator.CreateInstance(record);
        var prefix = path.Length == 0 ? "" : path + ".";
        var members =
            from property in record.GetProperties(Instance)
            orderby property.DeclaringType == record, property.MetadataToken
            from attribute in AttributesOf(property)
            select attribute switch
            {
                NodeSectionAttribute { Description: { } description } only => new DeclaredSection(prefix + only.Key, description, null, []),
                NodeSectionAttribute section =>
                    ReadSection(prefix + section.Key, section.Type ?? property.PropertyType, section.KafkaPrefix)
                        with { Target = section.Type is null ? property : null },
                NodeSettingAttribute { Kind: SettingKind.Topic } topics => ReadTopicSettings(prefix + topics.Key, property, topics),
                NodeSettingPartAttribute part => ReadPart(prefix + part.Key, part),
                _ => (Declaration)ReadSetting(prefix, property, (NodeSettingAttribute)attribute, property.GetValue(defaults), kafkaPrefix),
            };
        return new DeclaredSection(path, Summary($"T:{record.FullName}"), record, [.. members]);
    }

    private DeclaredSetting ReadSetting(
        string prefix, PropertyInfo property, NodeSettingAttribute setting, object? value, string? kafkaPrefix)
    {
        var path = prefix + setting.Key;
        var kind = setting.Kind != SettingKind.Inferred ? setting.Kind : value switch
        {
            short or int or long when property.Name.EndsWith("Ms", StringComparison.Ordinal) => SettingKind.Duration,
            short or int or long when property.Name.Contains("Bytes", StringComparison.Ordinal) => SettingKind.Size,
            short or int or long => SettingKind.Integer,
            bool => SettingKind.Boolean,
            IEnumerable and not string => SettingKind.List,
            _ => SettingKind.Text,
        };
        return new DeclaredSetting(path, Summary(property), setting.Default ?? HoconLiteral.Of(value, kind), setting)
        {
            Target = setting.IsCustom ? null : property,
            Kind = kind,
            Kafka = KafkaProperties(setting.Kafka?.Replace("{prefix}", kafkaPrefix, StringComparison.Ordinal)),
            Max = Math.Min(setting.Max, value switch { short => short.MaxValue, int => int.MaxValue, _ => long.MaxValue }),
            IsSecret = setting.IsSecret || property.PropertyType.Name == "Secret",
        };
    }

    private static DeclaredSetting ReadPart(string path, NodeSettingPartAttribute part)
    {
        var unset = part.Kind switch { SettingKind.List => "[]", SettingKind.Boolean => "false", _ => "null" };
        return new DeclaredSetting(path, part.Description, part.Default ?? unset, part)
        {
            Kind = part.Kind == SettingKind.Inferred ? SettingKind.Text : part.Kind,
            Kafka = KafkaProperties(part.Kafka),
            Max = part.Max,
            IsSecret = part.IsSecret,
        };
    }

    /// <summary>Topic settings are declared in <c>TopicConfigs</c>. Each also has a node setting for its default.</summary>
    private DeclaredSection ReadTopicSettings(string path, PropertyInfo property, NodeSettingAttribute attribute)
    {
        var definitions = (IEnumerable<object>)model.GetType("ActorBroker.Model.Configs.TopicConfigs")!.GetProperty("All")!.GetValue(null)!;
        var settings =
            from definition in definitions
            let name = Get<string>(definition, "Name")
            let description = Get<string>(definition, "Documentation") + ValidValues(definition)
            let value = HoconLiteral.OfTopic(name, Get<string>(definition, "Default"))
            select new DeclaredSetting($"{path}.{name}", description, value, attribute)
            {
                Kind = SettingKind.Topic,
                Kafka = [.. Get<object[]>(definition, "Synonyms")
                    .Select(static synonym => new KafkaProperty(Get<string>(synonym, "Name"), Get<long>(synonym, "Factor")))],
            };
        return new DeclaredSection(path, Summary(property), null, [.. settings]) { Target = property };
    }

    private static string ValidValues(object definition) =>
        (Get<string[]>(definition, "Allowed"), Get<double?>(definition, "Min"), Get<double?>(definition, "Max")) switch
        {
            ([_, ..] allowed, _, _) => $" Values: {string.Join(", ", allowed)}.",
            (_, { } min, { } max) => $" From {min} to {max}.",
            (_, > 1 and var min, _) => $" At least {min}.",
            _ => "",
        };

    private static KafkaProperty[] KafkaProperties(string? names) =>
    [
        .. from name in names?.Split(',', StringSplitOptions.TrimEntries) ?? []
           select new KafkaProperty(name, Path.GetExtension(name) switch { ".seconds" => 1_000, ".minutes" => 60_000, _ => 1 }),
    ];

    private string Summary(PropertyInfo property) => Summary($"P:{property.DeclaringType!.FullName}.{property.Name}");

    private string Summary(string id)
    {
        var summary = summaries.GetValueOrDefault(id) ?? throw new InvalidDataException($"{id[2..]} needs a summary, which users read.");
        var text = string.Concat(summary.Nodes().Select(node => node switch
        {
            XText plain => plain.Value,
            XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
            _ => throw new InvalidDataException($"The summary of {id[2..]} can contain only text and <c>, because users read it."),
        }));
        return string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>Recreates the model's attributes as instances of this program's copy of their classes.</summary>
    private static IEnumerable<object> AttributesOf(PropertyInfo property)
    {
        foreach (var data in property.CustomAttributes.Where(static data => data.AttributeType.Namespace == typeof(SettingKind).Namespace))
        {
            var type = Type.GetType(data.AttributeType.FullName!, throwOnError: true)!;
            var attribute = Activator.CreateInstance(type, [.. data.ConstructorArguments.Select(static argument => argument.Value)])!;
            foreach (var argument in data.NamedArguments)
            {
                type.GetProperty(argument.MemberName)!.SetValue(attribute, argument.TypedValue.Value);
            }

            yield return attribute;
        }
    }

    private static T Get<T>(object source, string property) => (T)source.GetType().GetProperty(property)!.GetValue(source)!;
}
