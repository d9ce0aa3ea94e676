using System.Reflection;
using ActorBroker.Connect.Plugins;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Connect.Tests.Plugins;

public sealed class PluginCatalogTests
{
    private readonly DirectoryInfo root = Scratch.Create("plugins");

    [Fact]
    public void A_plugin_has_its_own_dependencies_and_shares_the_API()
    {
        var directory = Install(typeof(DependencyProbe), typeof(Assert), typeof(Plugin), typeof(NullLogger));

        var entry = Catalog().Resolve(PluginKind.Transformation, "DependencyProbe", "type");
        var record = entry.Create<Transform>(new Dictionary<string, string?>(), new()).Apply(new() { Topic = "t" });

        Assert.Equal(directory, Path.GetDirectoryName((string)record!.Value.Value!));
    }

    [Fact]
    public void Broken_plugins_are_named_and_do_not_hide_the_others()
    {
        Install(typeof(DependencyProbe));
        File.WriteAllText(Path.Combine(root.CreateSubdirectory("cut").FullName, "Cut.dll"), "MZ");
        File.WriteAllText(Path.Combine(root.CreateSubdirectory("mongodb").FullName, "connector.jar"), "PK");

        var error = Assert.Throws<PluginSettingsException>(() => Catalog().Resolve(PluginKind.Transformation, "Missing", "type"));

        Assert.Contains("could not load Cut.dll, mongodb", error.Message);
        Assert.Contains("example.DependencyProbe", error.Message);
    }

    [Fact]
    public void Metadata_describes_every_built_in_plugin_as_reflection_does()
    {
        var expected = from type in BuiltInPlugins.Assemblies.SelectMany(name => Assembly.Load(name).GetTypes())
                       where type.IsSubclassOf(typeof(Plugin)) && !type.IsAbstract
                       select (type.GetCustomAttribute<PluginAttribute>()?.Name, PluginEntry.KindOf(type));

        Assert.Equal(expected, Catalog().All.Select(entry => ((string?)entry.Name, entry.Kind)));
        Assert.All(Catalog().All.SelectMany(entry => entry.Options.Settings), setting => Assert.NotEmpty(setting.Attribute.Description));
    }

    [Theory]
    [InlineData("1.10.0", "[1.9,2)", true)]
    [InlineData("2.0.0", "[1.9,2)", false)]
    [InlineData("2.0.0", "(,1],[2,)", true)]
    [InlineData("2.0.0-rc1", "[2,)", false)]
    [InlineData("2.0.0", "2.0", true)]
    [InlineData("2.0.0", "[2.0.1]", false)]
    public void Versions_match_Maven_ranges(string version, string range, bool expected) =>
        Assert.Equal(expected, PluginVersions.Matches(version, range));

    private PluginCatalog Catalog() => new([root.FullName], NullLogger.Instance);

    private string Install(params Type[] types)
    {
        var directory = root.CreateSubdirectory("probe").FullName;
        foreach (var path in types.Select(type => type.Assembly.Location))
        {
            File.Copy(path, Path.Combine(directory, Path.GetFileName(path)));
        }

        return directory;
    }

    [Plugin("example.DependencyProbe")]
    private sealed class DependencyProbe : Transform<object>
    {
        public override ConnectRecord Apply(ConnectRecord record) =>
            record with { Value = Context.Logger is NullLogger ? typeof(Assert).Assembly.Location : "" };
    }
}
