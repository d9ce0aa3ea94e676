using System.Collections.Concurrent;
using System.Reflection;

namespace ActorBroker.Connect;

/// <summary>Describes an options class, and binds settings to it.</summary>
internal sealed class OptionsDefinition
{
    private static readonly ConcurrentDictionary<Type, OptionsDefinition> Cache = new();

    private readonly Type optionsType;
    private readonly Dictionary<string, OptionDefinition> byName = [];
    private readonly UndeclaredSettings undeclared;

    private OptionsDefinition(Type type)
    {
        optionsType = type;
        Settings = [.. Declare(Activator.CreateInstance(type)!, Activator.CreateInstance(type)!, "", [])];
        undeclared = new(Settings.Where(static setting => setting.Path.Length > 0).Select(static setting => (
            string.Concat(setting.Path.Select(static property => property.GetCustomAttribute<NestedSettingsAttribute>()!.Prefix)),
            setting.Path[^1].PropertyType)).Distinct().Prepend(("", type)));
        foreach (var setting in Settings)
        {
            foreach (var name in setting.Attribute.Aliases.Prepend(setting.Name))
            {
                if (!byName.TryAdd(name, setting))
                {
                    throw new NotSupportedException($"{type} declares the setting {name} twice.");
                }
            }
        }
    }

    /// <summary>In the order of declaration.</summary>
    public IReadOnlyList<OptionDefinition> Settings { get; }

    public static OptionsDefinition Of(Type options) => Cache.GetOrAdd(options, static type => new OptionsDefinition(type));

    public static OptionsDefinition OfPlugin(Type plugin)
    {
        while (plugin.Assembly != typeof(Plugin).Assembly)
        {
            plugin = plugin.BaseType!;
        }

        return Of(plugin.IsGenericType ? plugin.GenericTypeArguments[0] : typeof(object));
    }

    /// <summary>Finds a setting by its name, an alias or its prefix.</summary>
    public OptionDefinition? Find(string name) => byName.GetValueOrDefault(name)
        ?? Settings.FirstOrDefault(setting => setting.IsPrefix && name.StartsWith(setting.Name, StringComparison.Ordinal)
            && (undeclared.FindRule(name)?.TrimEnd('*').Length ?? 0) <= setting.Name.Length);

    /// <summary>Creates the options. A null value counts as not set.</summary>
    /// <param name="warn">Receives a warning for each ignored setting.</param>
    /// <param name="toleratesUnknown">Whether an unknown setting is a warning, rather than an error.</param>
    /// <exception cref="PluginSettingsException">Lists every missing, invalid or rejected setting.</exception>
    public object Bind(
        IReadOnlyDictionary<string, string?> settings, Action<PluginSettingError>? warn = null, bool toleratesUnknown = false)
    {
        var options = Activator.CreateInstance(optionsType)!;
        var errors = new List<PluginSettingError>();
        var given = settings.Where(static entry => entry.Value is not null).ToLookup(entry => Find(entry.Key));
        foreach (var setting in Settings)
        {
            if (Assign(OwnerOf(setting, options), setting, [.. given[setting]], warn) is { } error)
            {
                errors.Add(error);
            }
        }

        foreach (var (name, value) in given[null])
        {
            if (options is IAliasedSettings aliased && aliased.TryAccept(name, value!))
            {
                continue;
            }

            var rule = undeclared.FindRule(name);
            var (message, isError) = rule is null
                ? undeclared.CheckUnknown(name, byName, settings, toleratesUnknown)
                : undeclared.Check(rule, name, value!);
            if (isError)
            {
                errors.Add(new(name, message!));
            }
            else if (message is not null)
            {
                warn?.Invoke(new(name, message));
            }
        }

        return errors.Count == 0 ? options : throw new PluginSettingsException(errors);
    }

    /// <param name="other">A second instance, which shows whether instances share their nested settings.</param>
    private static IEnumerable<OptionDefinition> Declare(object defaults, object other, string prefix, PropertyInfo[] path) =>
        defaults.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).SelectMany(property =>
            (property.GetCustomAttribute<SettingAttribute>(), property.GetCustomAttribute<NestedSettingsAttribute>()) switch
            {
                ({ } setting, _) => [new OptionDefinition(property, setting.WithPrefix(prefix), defaults) { Path = path }],
                (_, null) => [],
                (_, var nested) when property.GetValue(defaults) is { } inner && ReferenceEquals(inner, property.GetValue(defaults))
                    && !ReferenceEquals(inner, property.GetValue(other)) =>
                    Declare(inner, property.GetValue(other)!, prefix + nested.Prefix, [.. path, property]),
                _ => throw new NotSupportedException($"{property.DeclaringType}.{property.Name} must be initialized with a new instance."),
            });

    private static object OwnerOf(OptionDefinition setting, object options)
    {
        var prefix = "";
        foreach (var property in setting.Path)
        {
            (options, prefix) = (property.GetValue(options)!, prefix + property.GetCustomAttribute<NestedSettingsAttribute>()!.Prefix);
            (options as TlsSettings)?.Prefix = prefix;
        }

        return options;
    }

    private static PluginSettingError? Assign(
        object options, OptionDefinition setting, KeyValuePair<string, string?>[] given, Action<PluginSettingError>? warn)
    {
        if (setting.IsPrefix && (given.Length > 0 || (!setting.IsRequired && setting.Property.GetValue(options) is null)))
        {
            setting.Property.SetValue(options, given.ToDictionary(entry => entry.Key[setting.Name.Length..], static entry => entry.Value));
            return null;
        }

        if (given is not [var (name, value), ..])
        {
            return setting.IsRequired ? new(setting.Name, $"Missing required configuration \"{setting.Name}\".") : null;
        }

        if (Array.Find(given, other => other.Value != value).Key is { } alias)
        {
            return new(name, $"{name} and {alias} are the same setting, but have different values. Remove one.");
        }

        if (setting.Property.GetCustomAttribute<ToleratedValuesAttribute>() is { } tolerated && tolerated.Contains(value!))
        {
            warn?.Invoke(new(name, $"The setting {name} is ignored. {tolerated.Reason}"));
            return null;
        }

        try
        {
            setting.Property.SetValue(options, setting.Parse(value!));
            return null;
        }
        catch (FormatException error)
        {
            return new(name, $"Invalid value for configuration {name}: {error.Message}");
        }
        catch (TargetInvocationException error) when (error.InnerException is PluginSettingsException rejected)
        {
            return rejected.Errors[0];
        }
    }
}
