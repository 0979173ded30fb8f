// A plugin for TypeDoc. Names each module as apps import it, and hides the types that only the package uses.
const HIDDEN = ['LinkedHost'];

export function load(app) {
  app.converter.on('resolveBegin', ({ project }) => {
    for (const module of project.children) {
      module.name = module.name === 'index' ? 'syncline' : `syncline/${module.name}`;
      for (const child of module.children.filter(({ name }) => HIDDEN.includes(name)))
        project.removeReflection(child);
    }
  });
}
