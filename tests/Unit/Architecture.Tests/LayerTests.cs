using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Architecture.Tests;

/// <summary>The folders of <c>src</c> are layers, in the order of the table in docs/internals/architecture.md.</summary>
public sealed partial class LayerTests
{
    private static readonly List<string> Layers =
    [
        .. FolderCell().Matches(File.ReadAllText(Path.Combine(Checkout.Root, "docs", "internals", "architecture.md")))
            .Select(static cell => cell.Groups[1].Value),
    ];

    [Fact]
    public void The_table_lists_each_folder_once() =>
        Assert.Equal(SourceFile.ProjectFolders.Values.Select(LayerOf).Distinct().Order(), Layers.Order());

    [Fact]
    public void No_project_references_a_higher_layer() => Assert.Empty(
        from project in SourceFile.ProjectFolders
        from reference in XDocument.Load(Path.Combine(project.Value, project.Key + ".csproj")).Descendants("ProjectReference")
        where reference.Attribute("ReferenceOutputAssembly")?.Value != "false"
        let target = Path.GetFullPath(reference.Attribute("Include")!.Value, project.Value)
        where Layers.IndexOf(LayerOf(target)) > Layers.IndexOf(LayerOf(project.Value))
        select $"{project.Key} references {Path.GetFileName(target)}");

    private static string LayerOf(string path) =>
        Path.GetRelativePath(Path.Combine(Checkout.Root, "src"), path).Split(Path.DirectorySeparatorChar)[0];

    [GeneratedRegex(@"^\| `src/(\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex FolderCell();
}
