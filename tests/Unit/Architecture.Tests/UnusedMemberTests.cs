using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>The compiler tells of private members that nobody uses; of the others these tests tell those whose name is nowhere but in their declaration.</summary>
public sealed partial class UnusedMemberTests
{
    /// <summary>Called by codecs that the build makes from the schemas.</summary>
    private static readonly HashSet<string> CalledByGeneratedCode = ["src/Common/ActorBroker.Protocol/ProtocolReader.cs", "src/Common/ActorBroker.Protocol/ProtocolWriter.cs"];

    private static readonly HashSet<string> UsedAllTheSame =
    [
        "ActorType", "AllocateShard", "CleanUp", "DowningActorProps", // Akka.NET calls them
        "SummarizeAsync", // released as public
        "ControlLength", "NameLength", // of the kernel's structures
        "EnforcesMaxTasks", "GeneratesSchemas", "HasHeader", "ReloadAction", // Connect validates and describes these settings by reflection
        "CreateContext", "DisposeContext", "GetClientCertificateAsync", "ProcessRequestAsync", // Kestrel does
    ];

    [Fact]
    public void Every_member_is_used()
    {
        var uses = SourceFile.All.SelectMany(static file => Word().Matches(file.Code).Select(static word => word.Value)).CountBy(static word => word).ToDictionary();
        var unused = SourceFile.Rooms.Where(static file => !CalledByGeneratedCode.Contains(file.Path))
            .SelectMany(file => Member().Matches(file.Code).Select(static member => member.Groups[1].Value).Where(name => uses[name] == 1)).ToHashSet();

        Assert.Empty(unused.Except(UsedAllTheSame));
        Assert.Empty(UsedAllTheSame.Except(unused));
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    /// <summary>A type, a property, a field or a method; what an override is for, its base says.</summary>
    [GeneratedRegex(@"^ {4,}(?:public|internal) (?!.*\b(?:override|operator)\b)[^=({;\n]*?\b([A-Z]\w*)(?:<[^>\n]*>)?\s*(?:\(|\{|=|;|$)", RegexOptions.Multiline)]
    private static partial Regex Member();
}
