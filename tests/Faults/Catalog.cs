using System.Globalization;
using System.Reflection;

namespace ActorBroker.FaultHarness;

/// <summary>Gives a static method the name by which a row refers to it.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal abstract class CatalogAttribute(string name) : Attribute
{
    public string Name => name;
}

/// <summary>Marks a method that returns an <see cref="ISite"/>.</summary>
internal sealed class SiteAttribute(string name) : CatalogAttribute(name);

/// <summary>Marks a method that returns an array of <see cref="Workload"/>.</summary>
internal sealed class WorkloadsAttribute(string name) : CatalogAttribute(name);

/// <summary>Marks a method that returns a <see cref="Task"/>, and runs its work through <see cref="Steps"/>.</summary>
internal sealed class EventAttribute(string name) : CatalogAttribute(name);

/// <summary>
/// Finds the method that a word of a row names. A <see cref="Run"/> parameter gets the run, and an <see cref="ISite"/> parameter its
/// site. The other parameters get the word's arguments, as in <c>delay:100</c>.
/// </summary>
internal static class Catalog
{
    /// <exception cref="ArgumentException">There is no such method, or the row's site or the arguments do not fit it.</exception>
    public static Func<TResult> Bind<TAttribute, TResult>(string word, Run run)
        where TAttribute : CatalogAttribute
    {
        var parts = new Queue<string>(word.Split(':'));
        var name = parts.Dequeue();
        var method = typeof(Catalog).Assembly.GetTypes()
            .SelectMany(static type => type.GetMethods(BindingFlags.Static | BindingFlags.Public))
            .SingleOrDefault(method => method.GetCustomAttribute<TAttribute>()?.Name == name)
            ?? throw new ArgumentException($"No method has the {typeof(TAttribute).Name} '{name}'.");
        var arguments = Array.ConvertAll(method.GetParameters(), ArgumentOf);
        return parts.Count == 0
            ? () => (TResult)method.Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!
            : throw new ArgumentException($"'{word}' has too many arguments.");

        object? ArgumentOf(ParameterInfo parameter) => parameter.ParameterType switch
        {
            var type when type == typeof(Run) => run,
            var type when type.IsAssignableTo(typeof(ISite)) =>
                type.IsInstanceOfType(run.Site) ? run.Site : throw new ArgumentException($"'{word}' needs a {type.Name} as its site."),
            var type when parts.TryDequeue(out var text) => Convert.ChangeType(text, type, CultureInfo.InvariantCulture),
            _ => parameter.HasDefaultValue ? parameter.DefaultValue : throw new ArgumentException($"'{word}' needs '{parameter.Name}'."),
        };
    }
}
