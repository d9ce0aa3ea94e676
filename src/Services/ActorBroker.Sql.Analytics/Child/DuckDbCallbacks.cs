using System.Runtime.InteropServices;

namespace ActorBroker.Sql.Analytics.Child;

/// <summary>Passes our objects through DuckDB's callbacks. They live as long as the process, which runs one statement.</summary>
internal static class DuckDbCallbacks
{
    public static nint ToHandle(object target) => GCHandle.ToIntPtr(GCHandle.Alloc(target));

    public static T FromHandle<T>(nint handle) => (T)GCHandle.FromIntPtr(handle).Target!;

    /// <summary>Runs a callback. An exception must not unwind through native code, so it becomes the query's error.</summary>
    public static void Guard(Action callback, Action<string> setError)
    {
        try
        {
            callback();
        }
        catch (Exception error)
        {
            setError(error is OutOfMemoryException ? "Out of Memory Error" : error.Message);
        }
    }
}
