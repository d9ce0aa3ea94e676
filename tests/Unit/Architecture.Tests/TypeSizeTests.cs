namespace Architecture.Tests;

/// <summary>A type that is spread over files is as large as all of them.</summary>
public sealed class TypeSizeTests
{
    private const int MostLines = 600;

    private static readonly Dictionary<string, int> Lines = SourceFile.All.SelectMany(static file => file.Types)
        .GroupBy(static type => type.FullName, static type => type.Lines).ToDictionary(static type => type.Key, static type => type.Sum());

    [Fact]
    public void No_type_has_too_many_lines() =>
        Assert.Empty(Lines.Where(static type => type.Value > MostLines).Select(static type => $"{type.Key} has {type.Value} lines"));
}
