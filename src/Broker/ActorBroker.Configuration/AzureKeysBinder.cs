using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>Reads the shared access keys of Azure's SDKs. Its errors never show a key.</summary>
internal static class AzureKeysBinder
{
    public static Dictionary<string, Secret> Bind(SettingsReader read)
    {
        var entries = read.OptionalFields(SettingKeys.AzureKeys)
            ?? [.. SaslBinder.Users(read, SettingKeys.AzureKeys).Select(static key => (key.Key, (string?)key.Value.Value))];
        var keys = new Dictionary<string, Secret>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, key) in entries)
        {
            if (name is "" || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
            {
                read.Add(SettingKeys.AzureKeys, "a key's name can have only letters, digits, periods, hyphens and underscores.");
            }
            else if (string.IsNullOrWhiteSpace(key))
            {
                read.Add(SettingKeys.AzureKeys, $"expected the key {name} as a string that is not empty. Quote a name that has a period.");
            }
            else if (!keys.TryAdd(name, new(key)))
            {
                read.Add(SettingKeys.AzureKeys, $"the key {name} is set twice. Names ignore case.");
            }
        }

        return keys;
    }
}
