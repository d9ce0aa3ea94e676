using System.Reflection;
using ActorBroker.Sql.Language.Functions;

namespace ActorBroker.Sql.Language.UserFunctions;

/// <summary>Collects the functions that plug-ins declare. A faulty declaration is reported, and does not affect the others.</summary>
/// <param name="report">Takes a path and what is wrong with it.</param>
internal sealed class SqlUserFunctionSet(Action<string, string> report)
{
    private const string Category = "User-defined";
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Dictionary<string, SqlFunction> functions = [];

    /// <summary>Adds the functions of a type, which comes from the assembly at <paramref name="path"/>.</summary>
    public void Add(Type type, string path)
    {
        foreach (var member in type.GetMethods(Declared).OrderBy(method => method.MetadataToken).Prepend<MemberInfo>(type))
        {
            foreach (var attribute in member.GetCustomAttributes<UserFunctionAttribute>(inherit: false))
            {
                try
                {
                    Add(member, attribute, OriginOf(type.Assembly, path));
                }
                catch (Exception error)
                {
                    // The constructor of an aggregate function can throw anything.
                    report(path, $"Skipped the function {attribute.Name} of {type.FullName}. {error.GetBaseException().Message}");
                }
            }
        }
    }

    public SqlFunctionRegistry ToRegistry() => SqlFunctionRegistry.Default.With(functions.Values);

    private static SqlFunctionOrigin OriginOf(Assembly assembly, string path) => new(
        Path.GetFileName(path),
        assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "",
        assembly.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company ?? "");

    private void Add(MemberInfo member, UserFunctionAttribute attribute, SqlFunctionOrigin origin)
    {
        var name = attribute.Name.ToUpperInvariant();
        var kind = attribute switch
        {
            ScalarFunctionAttribute => SqlFunctionKind.Scalar,
            TableFunctionAttribute => SqlFunctionKind.Table,
            _ => SqlFunctionKind.Aggregate,
        };
        var overload = member is MethodInfo method
            ? SqlUserCalls.OfMethod(method, attribute)
            : SqlUserCalls.OfAggregate((Type)member, attribute);
        var function = functions.GetValueOrDefault(name) ?? new(name, kind, Category, attribute.Description) { Origin = origin };
        var conflict = name is not [>= 'A' and <= 'Z', ..] || !name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
                ? "A name must start with a letter, and contain only letters, digits and underscores."
            : SqlFunctionRegistry.Default.Find(name) is not null ? "A built-in function has this name. Choose another name."
            : SqlStandardFunctionNames.All.Contains(name) ? "A function of standard SQL has this name. Choose another name."
            : function.Origin != origin ? $"{function.Origin!.File} {function.Origin.Version} already declares it. Remove one of them."
            : function.Kind != kind ? "Another kind of function has this name. Choose another name."
            : function.Overloads.Any(other => SignatureOf(other).SequenceEqual(SignatureOf(overload)))
                ? "Another overload has the same SQL types. Remove one of them."
            : null;
        function.Add(conflict is null ? overload : throw new NotSupportedException(conflict));
        functions[name] = function;

        static IEnumerable<(string, bool)> SignatureOf(SqlOverload one) =>
            one.Parameters.Select(parameter => (parameter.TypeName, parameter.IsVariadic));
    }
}
