using ActorBroker.Hocon;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>Reads the shared access keys of Azure's SDKs. Its errors never show a key.</summary>
internal static class AzureKeysBinder
{
    private const string FileSetting = "azure.keys-file";

    public static AzureOptions Bind(SettingsReader read, AzureOptions options)
    {
        var report = (string problem) => read.Add(SettingKeys.AzureKeys, problem);
        var keys = read.OptionalObject(SettingKeys.AzureKeys) is { } fields
            ? Parse(fields, report)
            : Index(SaslBinder.Users(read, SettingKeys.AzureKeys).Select(static key => new SharedAccessKey(key.Key, key.Value)), report);
        var file = options.KeysFile is { } path ? new AzureKeyFile(path, TimeProvider.System) : null;
        if (file?.Problem is { } problem)
        {
            read.Add(FileSetting, problem);
        }

        return options with { Keys = keys, LiveKeys = file };
    }

    public static bool HasKeys(SettingsReader read) => read.Given.Any(
        static setting => setting.Name.StartsWith(SettingKeys.AzureKeys, StringComparison.Ordinal));

    public static Dictionary<string, SharedAccessKey> Parse(HoconObject keys, Action<string> report) => Index(
        keys.Items.Where(static key => !key.Value.IsNull).Select(key => Parse(key.Key, key.Value, report)).OfType<SharedAccessKey>(),
        report);

    private static SharedAccessKey? Parse(string name, HoconValue value, Action<string> report)
    {
        var fields = (value.Object?.Items ?? new Dictionary<string, HoconValue> { ["primary"] = value })
            .Where(static field => !field.Value.IsNull).ToLookup(static field => field.Key.ToLowerInvariant(), static field => field.Value);
        var (primary, secondary) = (fields["primary"].LastOrDefault(), fields["secondary"].LastOrDefault());
        var rights = fields["rights"].LastOrDefault() is not { } given ? KeyRights.Manage
            : SharedAccessKey.ParseRights(given.List?.Select(static right => right.Text) ?? given.Text?.Split(',') ?? []);
        if (fields.Any(static field => field.Key is not ("primary" or "secondary" or "rights")))
        {
            report($"the key {name} can have only the fields primary, secondary and rights. Quote a name that has a period.");
        }
        else if (string.IsNullOrWhiteSpace(primary?.Text) || (secondary is not null && string.IsNullOrWhiteSpace(secondary.Text)))
        {
            report($"expected each value of the key {name} as a string that is not empty.");
        }
        else if (rights is null)
        {
            report($"expected the rights of the key {name} as a list of Send, Listen and Manage.");
        }
        else
        {
            return new(name, new(primary.Text), secondary?.Text is { } text ? new Secret(text) : null, rights.Value);
        }

        return null;
    }

    private static Dictionary<string, SharedAccessKey> Index(IEnumerable<SharedAccessKey> keys, Action<string> report)
    {
        var index = new Dictionary<string, SharedAccessKey>(StringComparer.OrdinalIgnoreCase);
        foreach (var key in keys)
        {
            if (!SharedAccessKey.IsName(key.Name))
            {
                report("a key's name can have only letters, digits, periods, hyphens and underscores.");
            }
            else if (!index.TryAdd(key.Name, key))
            {
                report($"the key {key.Name} is set twice. Names ignore case.");
            }
        }

        return index;
    }
}
