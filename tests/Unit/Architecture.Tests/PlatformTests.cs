using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>The analysis of platforms (CA1416) finds a call without a guard only where the function says on which systems it is.</summary>
public sealed partial class PlatformTests
{
    [Fact]
    public void Functions_of_the_C_library_say_where_they_are()
    {
        var silent = SourceFile.Rooms.SelectMany(static file => NativeFunction().Matches(file.Code).Where(static function => !function.Groups[1].Value.Contains("OSPlatform(", StringComparison.Ordinal))
            .Select(function => $"{file.Path}: {function.Groups[2].Value.Trim()}"));

        Assert.Empty(silent);
    }

    /// <summary>One switch turns all of them off, so that the ways beside them can be tested.</summary>
    [Fact]
    public void Functions_of_the_C_library_are_called_only_where_the_switch_allows_it() =>
        Assert.Empty(SourceFile.Rooms.Where(static file => file.Code.Contains("[LibraryImport(\"libc\"", StringComparison.Ordinal) && !file.Code.Contains("SystemLibrary.Is", StringComparison.Ordinal)).Select(static file => file.Path));

    [Fact]
    public void Nobody_turns_the_analysis_off() =>
        Assert.Empty(SourceFile.Rooms.Where(static file => file.Code.Contains("CA1416", StringComparison.Ordinal)).Select(static file => file.Path));

    [GeneratedRegex(@"((?:^[ \t]*\[[^\n]*\]\n)*)^[ \t]*\[(?:LibraryImport|DllImport)\(""libc""([^\n]*)", RegexOptions.Multiline)]
    private static partial Regex NativeFunction();
}
