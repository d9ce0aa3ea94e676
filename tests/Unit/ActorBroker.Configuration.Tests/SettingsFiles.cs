using System.Text;

namespace ActorBroker.Configuration.Tests;

/// <summary>Loads settings from files in a temporary directory.</summary>
internal sealed class SettingsFiles : IDisposable
{
    public string Root { get; } = Scratch.Create("settings").FullName;

    public SettingSources Sources { get; set; } = new();

    public void Dispose() => Directory.Delete(Root, recursive: true);

    public LoadedOptions Properties(params string[] lines) =>
        OptionsLoader.Load(Sources with { PropertiesFile = Write("server.properties", string.Join('\n', lines)) });

    public LoadedOptions Hocon(string text) => OptionsLoader.Load(Sources with { ConfigFile = Write("node.conf", text) });

    public string Error(params string[] lines) => Assert.Throws<OptionsException>(() => Properties(lines)).Message;

    public string Write(string name, string text)
    {
        File.WriteAllText(Path.Combine(Root, name), text, Encoding.Latin1);
        return Path.Combine(Root, name);
    }
}
