using System.Globalization;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>A setting that stands somewhere, as people and programs see it.</summary>
/// <param name="Name">The key's path, without the root.</param>
/// <param name="Text">As it was written.</param>
/// <param name="Meaning">The same for values that mean the same, such as <c>7d</c> and <c>168h</c>.</param>
/// <param name="Place">Where it was written; null for reference.conf.</param>
internal sealed record GivenSetting(string Name, string Text, string Meaning, string? Place)
{
    public HoconOrigin Origin { get; init; }

    /// <summary>Gets the Kafka property that the setting was translated from; null if it has another source.</summary>
    public Property? Property { get; init; }

    /// <summary>Gets whether the node does not use the value.</summary>
    public bool IsIgnored { get; init; }

    /// <summary>Gets the warning about the value; null for none.</summary>
    public string? Note { get; init; }

    public static GivenSetting Of(string name, HoconValue value)
    {
        var text = value.IsNull ? "null" : value.Text ?? value.ToString();
        var meaning = value.List is { } list ? string.Join(',', list.Select(static item => item.Text ?? item.ToString()))
            : ListenerKeys.Find(name) is { Kind: SettingKind.Integer or SettingKind.Duration or SettingKind.Size } key && SettingsReader.Whole(value, key.Kind) is { } number ? number.ToString(CultureInfo.InvariantCulture)
            : text;
        return new GivenSetting(name, text, meaning,
            value.Origin.Source == SettingsDocument.ReferenceName ? null : SettingsReader.Place(value).TrimEnd(' ', ':'))
        {
            Origin = value.Origin,
        };
    }
}
