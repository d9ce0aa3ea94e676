using ActorBroker.Sql.Language.Functions;

namespace ActorBroker.Sql.Tests.Expressions;

public sealed class SqlFunctionReferenceTests
{
    private const string Page = "docs/reference/sql-functions.md";
    private const string Marker =
        "<!-- The rest is generated: UPDATE_DOCS=yes dotnet test tests/Unit/ActorBroker.Sql.Tests --filter SqlFunctionReference -->\n";

    [Fact]
    public void The_reference_lists_every_function_and_overload()
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, Page)))
        {
            root = root.Parent ?? throw new FileNotFoundException(Page);
        }

        var path = Path.Combine(root.FullName, Page);
        var categories = SqlFunctionRegistry.Default.All.GroupBy(function => function.Category).OrderBy(category => category.Key);
        var expected = Read().Split(Marker)[0] + Marker + string.Concat(categories.Select(Section));
        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "yes")
        {
            File.WriteAllText(path, expected);
        }

        Assert.True(expected == Read(), $"{Page} is out of date. Run this test with UPDATE_DOCS=yes.");

        string Read() => File.ReadAllText(path).ReplaceLineEndings("\n");
    }

    private static string Section(IGrouping<string, SqlFunction> category) =>
        $"\n## {category.Key}\n\n| Function | Description | Signatures |\n|---|---|---|\n{string.Concat(category.Select(Row))}";

    private static string Row(SqlFunction function)
    {
        var signatures = function.Overloads.Select(overload => $"`{overload} → {overload.ReturnTypeName}`");
        return $"| {function.Name} | {function.Description.Replace("|", "\\|")} | {string.Join("<br>", signatures)} |\n";
    }
}
